package org.lockspring.composition;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;

import javax.sql.DataSource;

import com.baomidou.dynamic.datasource.tx.LocalTxUtil;
import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockDataSource;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

/**
 * The backend 'jdbc' keeps and releases a lock whose tenant was chosen before the call.
 */
@Tag("extended")
@UsesServer("h2")
class TenantRenewalTests {

	private static final LockRequest REQUEST = LockRequest.of("job").withWaitTime(Duration.ofMinutes(1));

	private final List<HikariDataSource> pools = new ArrayList<>();

	private final DataSource south = pool(ThreadDataSources.database("lock", "fence"));

	private final DataSource north = pool(ThreadDataSources.database("lock", "fence"));

	@AfterEach
	void closePools() {
		this.pools.forEach(HikariDataSource::close);
	}

	@ParameterizedTest
	@CsvSource({ "dynamic, plain", "dynamic, traced", "dynamic, fenced", "spring, delegating", "spring, traced",
			"spring, fenced" })
	void databaseOfTheTenant(String kind, String wrapper) {
		DataSource router = kind.equals("dynamic") ? ThreadDataSources.dynamic(this.south, this.north) : springRouter();
		application(switch (wrapper) {
			case "traced" -> ThreadDataSources.traced(router);
			case "delegating" -> new DelegatingDataSource(router);
			default -> router;
		}).withPropertyValues("lock.fencing.jdbc.auto-commit=" + wrapper.equals("fenced"))
			.run((context) -> assertReached(context, this.north, "lock_entry"));
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void schemaOnH2(boolean needsTenant) {
		assertSchemaIsReached("h2", this.south, "\"North-1\"", "SET SCHEMA ", needsTenant ? null : "PUBLIC");
	}

	@Test
	@Tag("slow")
	@UsesServer("postgresql")
	void schemaOnPostgres() {
		assertSchemaIsReached("postgresql", pool(SqlServers.freshDatabase("postgresql", "lock", "fence")),
				"\"North-1\"", "SET search_path TO ", "public");
	}

	@Test
	@Tag("slow")
	@UsesServer("postgresql")
	void sharedTableBehindTheSchemaOfTheTenant() {
		DataSource pool = pool(SqlServers.freshDatabase("postgresql", "lock", "fence"));
		new JdbcTemplate(pool).execute("CREATE SCHEMA north");
		application(
				ThreadDataSources.prepared(pool, () -> "SET search_path TO " + (isNorth() ? "north, " : "") + "public"))
			.run((context) -> assertReached(context, pool, "public.lock_entry"));
	}

	@Test
	@Tag("slow")
	@UsesServer("mysql")
	void schemaOnMySql() {
		DataSource pool = pool(SqlServers.freshDatabase("mysql", "lock", "fence"));
		assertSchemaIsReached("mysql", pool, "`" + UUID.randomUUID() + "`", "USE ",
				new JdbcTemplate(pool).queryForObject("SELECT DATABASE()", String.class));
	}

	private void assertSchemaIsReached(String platform, DataSource pool, String schema, String command, String usual) {
		new JdbcTemplate(pool).execute("CREATE SCHEMA " + schema);
		new ResourceDatabasePopulator(new ClassPathResource("org/lockspring/jdbc/schema-lock-" + platform + ".sql"))
			.execute(ThreadDataSources.prepared(pool, () -> command + schema));
		AtomicReference<String> fallback = new AtomicReference<>((usual != null) ? usual : "PUBLIC");
		application(ThreadDataSources.prepared(pool,
				() -> command + (isNorth() ? schema : Objects.requireNonNull(fallback.get(), "no tenant"))))
			.run((context) -> {
				fallback.set(usual);
				assertReached(context, pool, schema + ".lock_entry");
			});
	}

	@Test
	void lockInsideADynamicTransactionIsVisibleAtOnce() {
		application(ThreadDataSources.dynamic(this.south, this.north)).run((context) -> {
			String transaction = LocalTxUtil.startTransaction();
			try {
				assertReached(context, this.north, "lock_entry");
			}
			finally {
				LocalTxUtil.rollback(transaction);
			}
		});
	}

	@Test
	void releaseUnderAnotherTenantReachesTheEntry() {
		application(ThreadDataSources.traced(springRouter())).run((context) -> {
			LockLease lease = context.getBean(LockTemplate.class).acquireDetached(REQUEST);
			ThreadDataSources.as("north", () -> {
				lease.release();
				return null;
			});
			await().until(() -> expiry(this.south, "lock_entry") == 0);
		});
	}

	@Test
	void entryIsNotHandedOverToAnotherTenant() {
		application(ThreadDataSources.traced(springRouter())).withPropertyValues("lock.hand-over.max-time=1m")
			.run((context) -> {
				LockTemplate locks = context.getBean(LockTemplate.class);
				LockLease first = locks.acquireDetached(REQUEST);
				FutureTask<Long> next = new FutureTask<>(() -> ThreadDataSources.as("north",
						() -> locks.execute(REQUEST, (lease) -> expiry(this.north, "lock_entry"))));
				new Thread(next).start();
				await().until(() -> locks.locks().size() == 2);
				first.release();
				assertThat(next.get()).isPositive();
			});
	}

	@Test
	void readersOfTwoTenantsKeepTheirOwnEntries() {
		application(ThreadDataSources.traced(springRouter())).withPropertyValues("lock.hand-over.max-time=1m")
			.run((context) -> {
				LockTemplate locks = context.getBean(LockTemplate.class);
				LockLease southern = locks.acquireDetached(REQUEST.withShared(true));
				assertReached(context, REQUEST.withShared(true), this.north, "lock_entry");
				assertThat(expiry(this.south, "lock_entry")).isPositive();
				southern.release();
				assertThat(expiry(this.south, "lock_entry")).isZero();
			});
	}

	@Test
	void unreachableEntryFailsTheCallBeforeItRuns() {
		application(hidden()).run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			for (int i = 0; i < 2; i++) {
				assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(
						() -> ThreadDataSources.as("north", () -> locks.execute(REQUEST, (lease) -> fail("It ran"))))
					.withMessageContainingAll("cannot reach the entries", "@LockDataSource");
				assertThat(expiry(this.north, "lock_entry")).isZero();
			}
			assertThat(locks.<Boolean, RuntimeException>execute(REQUEST, LockLease::isValid)).isTrue();
		});
	}

	@Test
	void unreachableEntryOnlyWarnsByDefault() {
		application(hidden()).withPropertyValues("lock.on-mistake=warn").run((context) -> {
			List<String> reports = ThreadDataSources.as("north",
					() -> context.getBean(LockTemplate.class).execute(REQUEST, (lease) -> Wallets.reports(context)));
			assertThat(reports).singleElement().asString().contains("cannot reach the entries");
			assertThat(expiry(this.north, "lock_entry")).isZero();
		});
	}

	@Test
	void markedDataSourceIsTheRemedy() {
		application(hidden()).withUserConfiguration(Marked.class)
			.run((context) -> assertReached(context, context.getBean("locks", DataSource.class), "lock_entry"));
	}

	private static void assertReached(BeanFactory context, DataSource database, String table) {
		assertReached(context, REQUEST, database, table);
	}

	/** Renew and release on a thread that has no tenant, as the timer does. */
	private static void assertReached(BeanFactory context, LockRequest request, DataSource database, String table) {
		LockLease lease = ThreadDataSources.as("north",
				() -> context.getBean(LockTemplate.class).acquireDetached(request));
		long before = expiry(database, table);
		assertThat(before).isPositive();
		lease.extend(Duration.ofHours(12));
		assertThat(expiry(database, table)).isGreaterThan(before);
		lease.release();
		assertThat(expiry(database, table)).isZero();
		assertThat(Wallets.reports(context)).isEmpty();
	}

	private static long expiry(DataSource database, String table) {
		return new JdbcTemplate(database).queryForObject("SELECT COALESCE(MAX(expires_at), -1) FROM " + table,
				Long.class);
	}

	private static boolean isNorth() {
		return "north".equals(ThreadDataSources.tenant());
	}

	private DataSource springRouter() {
		return ThreadDataSources.router(this.south, this.north, TenantRenewalTests::isNorth);
	}

	private DataSource hidden() {
		return ThreadDataSources.opaque(() -> isNorth() ? this.north : this.south);
	}

	private DataSource pool(DataSource database) {
		HikariDataSource pool = new HikariDataSource();
		pool.setDataSource(database);
		pool.setMaximumPoolSize(2);
		this.pools.add(pool);
		return pool;
	}

	private static ApplicationContextRunner application(DataSource dataSource) {
		return Wallets.application("jdbc")
			.withBean(DataSource.class, () -> dataSource, (bean) -> bean.setPrimary(true))
			.withPropertyValues("lock.efficiency.backend=jdbc", "lock.on-mistake=fail", "lock.jdbc.timeout=1m",
					"lock.intended.shared-pool=jdbc");
	}

	static class Marked {

		@Bean
		@LockDataSource
		DataSource locks() {
			return ThreadDataSources.database("lock");
		}

	}

}
