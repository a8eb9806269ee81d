package org.lockspring.bank;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

import javax.sql.DataSource;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.testing.CurrentPostgresServer;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The application chooses the replica by name, so only the server can tell what it is.
 */
@UsesServer("postgresql-current")
class RoutedReadTests {

	private static final ThreadLocal<String> route = new ThreadLocal<>();

	@AutoClose
	private static CurrentPostgresServer primary;

	@AutoClose
	private static CurrentPostgresServer replica;

	@BeforeAll
	static void startServers() {
		primary = new CurrentPostgresServer();
		SqlServers.withTables(primary.database(), "postgresql", "lock", "fence");
		replica = primary.startReplica(Duration.ofSeconds(1));
	}

	@ParameterizedTest(name = "auto-commit: {0}")
	@ValueSource(booleans = { false, true })
	void readFromTheReplicaIsReportedOnlyUnderALock(boolean autoCommit) {
		new ApplicationContextRunner().withUserConfiguration(Application.class)
			.withBean("dataSource", DataSource.class, RoutedReadTests::router)
			.withPropertyValues("lock.namespace=routed", "lock.on-mistake=fail", "lock.correctness.backend=jdbc",
					"lock.efficiency.backend=jdbc", "lock.fencing.jdbc.auto-commit=" + autoCommit)
			.run((context) -> {
				Payments payments = context.getBean(Payments.class);
				BooleanSupplier read = autoCommit ? payments::readsReplica : payments::readsReplicaInTransaction;
				assertThat(on("replica", read)).isTrue();
				assertThat(payments.locked(() -> on("primary", read))).isFalse();
				assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty();

				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(() -> payments.locked(() -> on("replica", read)))
					.withMessageContainingAll("Payments", "reads from a replica", "@Transactional");

				assertThat(payments.lockedInTransaction(() -> on("replica", read))).as("with the remedy").isFalse();
			});
	}

	@Test
	void efficiencyLockRefusesEveryKindOfReadFromTheReplica() {
		new ApplicationContextRunner().withUserConfiguration(Application.class)
			.withBean("dataSource", DataSource.class, RoutedReadTests::router)
			.withPropertyValues("lock.namespace=routed", "lock.correctness.backend=jdbc",
					"lock.efficiency.backend=jdbc")
			.run((context) -> {
				Payments payments = context.getBean(Payments.class);
				TransactionTemplate writing = context.getBean(TransactionTemplate.class);
				BooleanSupplier procedure = () -> {
					context.getBean(JdbcTemplate.class).execute("DO 'BEGIN END'");
					return false;
				};
				for (BooleanSupplier read : List.of(payments::readsReplicaInTransaction,
						() -> writing.execute((status) -> payments.readsReplica()), payments::readsReplica,
						procedure)) {
					assertThat(payments.efficiently(() -> on("primary", read))).isFalse();
					assertThatExceptionOfType(InvalidLockDefinitionException.class)
						.isThrownBy(() -> payments.efficiently(() -> on("replica", read)))
						.withMessageContaining("reads from a replica");
				}
			});
	}

	private static boolean on(String target, BooleanSupplier read) {
		route.set(target);
		try {
			return read.getAsBoolean();
		}
		finally {
			route.remove();
		}
	}

	private static DataSource router() {
		AbstractRoutingDataSource router = new AbstractRoutingDataSource() {

			@Override
			protected Object determineCurrentLookupKey() {
				return route.get();
			}

		};
		router.setTargetDataSources(Map.of("replica", replica.database()));
		router.setDefaultTargetDataSource(primary.database());
		return router;
	}

	@EnableAutoConfiguration
	@Import(Payments.class)
	static class Application {

	}

	static class Payments {

		@Autowired
		private JdbcTemplate jdbc;

		@Autowired
		private TransactionTemplate transaction;

		@DistributedLock(key = "bill", mode = LockMode.CORRECTNESS)
		public boolean locked(BooleanSupplier read) {
			boolean result = read.getAsBoolean();
			// Without a fenced transaction, the unused token would be reported
			return this.transaction.execute((status) -> result);
		}

		@Transactional
		@DistributedLock(key = "bill", mode = LockMode.CORRECTNESS)
		public boolean lockedInTransaction(BooleanSupplier read) {
			return read.getAsBoolean();
		}

		@DistributedLock(key = "reminder")
		public boolean efficiently(BooleanSupplier read) {
			return read.getAsBoolean();
		}

		public boolean readsReplica() {
			return this.jdbc.queryForObject("SELECT pg_is_in_recovery()", Boolean.class);
		}

		@Transactional(readOnly = true)
		public boolean readsReplicaInTransaction() {
			return readsReplica();
		}

	}

}
