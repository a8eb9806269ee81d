package org.lockspring.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.annotation.PreDestroy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.jdbc.internal.AutoCommitDataSource;
import org.lockspring.jdbc.internal.fence.SecondConnections;
import org.lockspring.jdbc.internal.fence.TerminationSettings;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.context.LifecycleProperties;
import org.springframework.boot.jdbc.HikariCheckpointRestoreLifecycle;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Spring Boot suspends the application's pool, as it does for a checkpoint. */
@Tag("slow")
@UsesServer("postgresql")
class StoppedPoolTests {

	private final String name = UUID.randomUUID().toString();

	private final HikariDataSource pool = new HikariDataSource();

	/** The connections that copies of the pool have opened. */
	private final List<Connection> opened = new CopyOnWriteArrayList<>();

	@AfterEach
	void nothingOutlivesTheContext() {
		assertDisconnected();
	}

	@Test
	void stoppedContextDoesNotConnectByItselfAndLocksAgainAfterItsStart() {
		application(PostgresServer.freshDatabase()).run((context) -> {
			for (int round = 0; round < 2; round++) {
				context.getBean(LockTemplate.class).acquire(LockRequest.of("job")).release();
				assertThat(this.opened).anySatisfy((connection) -> assertThat(connection.isClosed()).isFalse());
				context.stop();
				assertDisconnected();

				int before = this.opened.size();
				context.getBean(JdbcLockBackend.class).housekeeping().clean();
				context.getBean(JdbcLockBackend.class).assumptions(LockMode.CORRECTNESS);
				assertThat(this.opened).hasSize(before);
				context.start();
			}
		});
	}

	@Test
	void leaseIsReleasedInAStoppedContextWhichKeepsNoConnection() {
		DataSource database = PostgresServer.freshDatabase();
		application(database).withBean(Holder.class).run((context) -> {
			context.stop();
			assertThat(held(database)).hasSize(1);
			context.getBean(Holder.class).close();
			assertThat(held(database)).isEmpty();
			assertDisconnected();
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void leaseIsReleasedInPreDestroy(boolean stoppedBefore) {
		DataSource database = PostgresServer.freshDatabase();
		application(database).withBean(Holder.class).run((context) -> {
			if (stoppedBefore) {
				context.stop();
			}
			assertThat(held(database)).hasSize(1);
		});
		assertThat(held(database)).isEmpty();
	}

	@Test
	void leaseIsReleasedInPreDestroyThroughASuspendedPoolThatHasNoCopy() {
		DataSource database = PostgresServer.freshDatabase();
		application(database).withPropertyValues("lock.intended.shared-pool=jdbc")
			.withBean("wrapper", DataSource.class, () -> new DelegatingDataSource(this.pool) {
			}, (bean) -> bean.setPrimary(true))
			.withBean(Holder.class)
			.run((context) -> {
				try {
					assertThat(CompletableFuture.runAsync(context::close, new SimpleAsyncTaskExecutor()))
						.succeedsWithin(Duration.ofSeconds(30));
					assertThat(held(database)).isEmpty();
				}
				finally {
					this.pool.getHikariPoolMXBean().resumePool();
				}
			});
	}

	@Test
	@UsesServer("mysql")
	void poolOfTheTransactionBackendStops() {
		JdbcTransactionManager manager = new JdbcTransactionManager(this.pool);
		application(MySqlServer.freshDatabase()).withPropertyValues("lock.correctness.backend=transaction")
			.withBean(JdbcTransactionManager.class, () -> manager)
			.run((context) -> {
				for (String key : List.of("first", "second")) {
					int before = this.opened.size();
					new TransactionTemplate(manager)
						.executeWithoutResult((status) -> context.getBean(LockTemplate.class)
							.execute(LockRequest.of(key).withMode(LockMode.CORRECTNESS), (lease) -> true));
					assertThat(this.opened).hasSizeGreaterThan(before);
					context.stop();
					assertDisconnected();
					context.start();
				}
			});
	}

	@Test
	void poolForTerminationsStopsAfterTheRequestThatUsesIt() {
		application(PostgresServer.freshDatabase()).run((context) -> {
			SecondConnections second = new SecondConnections(this.pool,
					new AutoCommitDataSource(this.pool, Duration.ofSeconds(30), LockTables.DEFAULT),
					context.getBean(TerminationSettings.class).pools());
			CompletableFuture<Void> stopped = second.tryCall((session) -> {
				CompletableFuture<Void> stop = CompletableFuture.runAsync(context::stop, new SimpleAsyncTaskExecutor());
				await().until(() -> !this.pool.isRunning());
				session.require("SELECT 1 FROM pg_sleep(0.3)");
				return stop;
			}).orElseThrow();
			stopped.join();
			assertThat(this.opened).isNotEmpty();
			assertDisconnected();
			second.close();
		});
	}

	private void assertDisconnected() {
		assertThat(this.opened).allSatisfy((connection) -> assertThat(connection.isClosed()).isTrue());
		await().until(() -> Thread.getAllStackTraces().keySet().stream().noneMatch(this::belongsToACopy));
	}

	private boolean belongsToACopy(Thread thread) {
		return thread.getName().startsWith(this.name + "-locks");
	}

	private static List<String> held(DataSource database) {
		return new JdbcTemplate(database).queryForList("SELECT name FROM lock_entry WHERE expires_at > 0",
				String.class);
	}

	private ApplicationContextRunner application(DataSource database) {
		this.pool.setPoolName(this.name);
		this.pool.setAllowPoolSuspension(true);
		this.pool.setMinimumIdle(0);
		this.pool.setDataSource(new DelegatingDataSource(database) {

			@Override
			public Connection getConnection() throws SQLException {
				Connection connection = super.getConnection();
				if (belongsToACopy(Thread.currentThread())) {
					StoppedPoolTests.this.opened.add(connection);
				}
				return connection;
			}

		});
		LifecycleProperties lifecycle = new LifecycleProperties();
		lifecycle.setTimeoutPerShutdownPhase(Duration.ofMillis(100));
		return new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withPropertyValues(LongTtl.PROPERTY, "lock.efficiency.backend=jdbc", "lock.tables.initialize=always",
					"lock.jdbc.timeout=30s")
			.withBean(HikariDataSource.class, () -> this.pool)
			.withBean(LifecycleProperties.class, () -> lifecycle)
			.withInitializer((context) -> ((GenericApplicationContext) context).registerBean(
					HikariCheckpointRestoreLifecycle.class,
					() -> new HikariCheckpointRestoreLifecycle(this.pool, context)));
	}

	static class Holder {

		private final LockLease lease;

		Holder(LockTemplate locks) {
			this.lease = locks.acquireDetached(LockRequest.of("job"));
		}

		@PreDestroy
		void close() {
			this.lease.close();
		}

	}

}
