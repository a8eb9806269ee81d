package org.lockspring.autoconfigure;

import java.sql.Connection;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Which connections the locks use, and which they leave to the application. */
@Tag("slow")
@UsesServer({ "h2", "postgresql", "mariadb" })
@ExtendWith(OutputCaptureExtension.class)
class LockPoolTests {

	private static final int SIZE = 10;

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class, LockAutoConfiguration.class))
		.withPropertyValues("lock.efficiency.backend=jdbc", "lock.correctness.backend=jdbc",
				"lock.tables.initialize=always");

	private static HikariDataSource pool(DataSource database, int size) {
		HikariDataSource pool = new HikariDataSource();
		pool.setDataSource(database);
		pool.setMaximumPoolSize(size);
		pool.setMinimumIdle(1);
		pool.setConnectionTimeout(10_000);
		return pool;
	}

	private static JdbcDataSource h2() {
		JdbcDataSource database = new JdbcDataSource();
		database.setUrl("jdbc:h2:mem:" + UUID.randomUUID());
		return database;
	}

	private static DataSource database(String name) {
		assumeTrue(!name.equals("mariadb") || MariaDbServer.isAvailable());
		return switch (name) {
			case "postgresql" -> PostgresServer.freshDatabase();
			case "mariadb" -> MariaDbServer.freshDatabase();
			default -> h2();
		};
	}

	@ParameterizedTest
	@ValueSource(strings = { "h2", "postgresql", "mariadb" })
	void criticalSectionsThatUseUpThePoolCanExtendTheirLocks(String database) {
		withAllConnectionsInUse(database(database), Duration.ofSeconds(30),
				(lease) -> lease.extend(Duration.ofMinutes(1)));
	}

	@Test
	void criticalSectionsThatUseUpThePoolForLongerThanTheTtlKeepTheirLocks() {
		Duration ttl = Duration.ofSeconds(4);
		withAllConnectionsInUse(h2(), ttl, (lease) -> {
			long end = System.nanoTime() + ttl.toNanos();
			await().until(() -> System.nanoTime() - end > 0);
			assertThat(lease.isValid()).isTrue();
		});
	}

	private void withAllConnectionsInUse(DataSource database, Duration ttl, CriticalSection section) {
		ExecutorService threads = Executors.newFixedThreadPool(SIZE);
		CyclicBarrier all = new CyclicBarrier(SIZE);
		HikariDataSource full = pool(database, SIZE);
		// A pool that grows on demand sometimes stops one connection short
		full.setMinimumIdle(SIZE);
		this.application.withBean("dataSource", HikariDataSource.class, () -> full).run((context) -> {
			DataSource pool = context.getBean(DataSource.class);
			LockTemplate locks = context.getBean(LockTemplate.class);
			CompletableFuture<?>[] calls = IntStream.range(0, SIZE)
				.mapToObj((i) -> CompletableFuture
					.runAsync(() -> locks.execute(LockRequest.of("key-" + i).withTtl(ttl), (lease) -> {
						try (Connection connection = pool.getConnection()) {
							all.await();
							section.run(lease);
							all.await();
							return connection.isValid(1);
						}
						catch (Exception ex) {
							throw new IllegalStateException(ex);
						}
					}), threads))
				.toArray(CompletableFuture[]::new);
			assertThat(CompletableFuture.allOf(calls)).succeedsWithin(Duration.ofMinutes(1));
		});
		threads.shutdownNow();
	}

	@Test
	void poolOfOneConnectionIsEnoughAndKeepsItsOwn(CapturedOutput output) {
		HikariDataSource pool = pool(h2(), 1);
		this.application.withBean("dataSource", HikariDataSource.class, () -> pool).run((context) -> {
			try (Connection connection = pool.getConnection()) {
				context.getBean(LockTemplate.class).execute("k", (lease) -> connection.isValid(1));
			}
		});
		assertThat(output).contains("-locks - Shutdown completed").doesNotContain("@LockDataSource");
	}

	private static Stream<DataSource> notDerivable() {
		HikariDataSource unnamed = new HikariDataSource();
		unnamed.setJdbcUrl("jdbc:h2:mem:;MODE=MariaDB");
		unnamed.setMaximumPoolSize(1);
		return Stream.of(new WrappedPoolTests.OwnWrapper(pool(h2(), 1)), unnamed);
	}

	@ParameterizedTest
	@MethodSource("notDerivable")
	void sharedPoolOfOneConnectionStopsTheApplicationAtStartup(DataSource pool) {
		this.application.withBean("dataSource", DataSource.class, () -> pool)
			.run((context) -> assertThat(context).getFailure()
				.rootCause()
				.isInstanceOf(InvalidLockDefinitionException.class)
				.hasMessageContaining("@LockDataSource"));
	}

	private interface CriticalSection {

		void run(LockLease lease);

	}

}
