package org.lockspring.laws;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.UsesServer;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Programs that a claim must not disturb, and that the generators cannot express. */
@Tag("slow")
@UsesServer({ "h2", "postgresql", "mariadb" })
class WorkingProgramsTests {

	private static final LockRequest REQUEST = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private ApplicationContext context;

	private LockTemplate locks;

	private JdbcTemplate jdbc;

	@ParameterizedTest
	@EnumSource(names = { "H2", "POSTGRESQL", "MARIADB" })
	void aListenerUsesALeaseWithOneConnection(Database database) {
		run(application(database, 1), () -> {
			if (database == Database.MARIADB) {
				// The default depends on the version
				this.jdbc.execute("SET innodb_snapshot_isolation = OFF");
			}
			try (LockLease lease = this.locks.acquireDetached(REQUEST)) {
				afterCommit(() -> CurrentLock.with(lease, () -> increment(1)));
				assertThat(amount(1)).isOne();
				this.jdbc.update("UPDATE lock_fence SET token = token + 1");
				assertThatExceptionOfType(StaleFencingTokenException.class)
					.isThrownBy(() -> afterCommit(() -> CurrentLock.with(lease, () -> increment(1))));
				assertThat(amount(1)).isOne();
			}
		});
	}

	@Test
	void aListenerCommitsWithMariaDbSnapshotIsolation() {
		run(application(Database.MARIADB, 2).withPropertyValues(
				"spring.datasource.hikari.connection-init-sql=SET innodb_snapshot_isolation = ON"), () -> {
					afterCommit(() -> this.locks.execute(REQUEST,
							(lease) -> amount(1) + increment(1) + transaction().execute((inner) -> increment(2))));
					assertThat(List.of(amount(1), amount(2))).containsOnly(1);
				});
	}

	@Test
	void aListenerOutlivesTheTimeoutOfItsTransaction() {
		run(application(Database.H2, 2), () -> {
			afterCommit(() -> this.locks.execute(REQUEST, (lease) -> {
				increment(1);
				expireTransaction();
				return true;
			}));
			assertThat(amount(1)).isOne();
		});
	}

	@Test
	void aListenerIgnoresAFailedStatement() {
		run(application(Database.POSTGRESQL, 1), () -> {
			try (LockLease lease = this.locks.acquireDetached(REQUEST)) {
				afterCommit(() -> CurrentLock.with(lease, () -> assertThatExceptionOfType(DuplicateKeyException.class)
					.isThrownBy(() -> this.jdbc.update("INSERT INTO counter VALUES (1, 5)"))));
			}
		});
	}

	@Test
	void aCallbackThatOnlyUnlocksNeedsNoSecondConnection() {
		run(application(Database.POSTGRESQL, 1)
			.withPropertyValues("spring.datasource.hikari.transaction-isolation=TRANSACTION_REPEATABLE_READ"), () -> {
				Lock lock = this.context.getBean(LockRegistry.class).obtain(REQUEST);
				assertThat(lock.tryLock()).isTrue();
				afterCommit(lock::unlock);
				assertThat(CurrentLock.leases()).isEmpty();
			});
	}

	@ParameterizedTest
	@EnumSource(names = { "H2", "POSTGRESQL", "MARIADB" })
	void theClaimAfterARollbackNeedsNoSecondConnection(Database database) {
		run(application(database, 1), () -> {
			try (LockLease lease = transaction().execute((status) -> {
				status.setRollbackOnly();
				LockLease acquired = this.locks.acquire(REQUEST);
				expireTransaction();
				return acquired;
			})) {
				assertThat(this.jdbc.queryForList("SELECT token FROM lock_fence", Long.class))
					.containsExactly(lease.fencingToken().value());
			}
		});
	}

	@Test
	void aLeaseFromBeforeTheTransactionDoesNotStartItsSnapshot() {
		run(application(Database.MARIADB, 2), () -> {
			try (LockLease lease = this.locks.acquireDetached(REQUEST)) {
				transaction().executeWithoutResult((outer) -> {
					increment(2);
					CurrentLock.with(lease, () -> transaction().execute((inner) -> increment(1)));
					assertThat(amount(1)).isOne();
				});
			}
		});
	}

	@Test
	void aLeaseFromAfterTheSnapshotIsRefused() {
		run(application(Database.MARIADB, 2), () -> {
			this.locks.execute(REQUEST, (lease) -> increment(1));
			transaction().executeWithoutResult((outer) -> {
				assertThat(amount(1)).isOne();
				try (LockLease lease = CompletableFuture.supplyAsync(() -> {
					this.locks.execute(REQUEST, (rival) -> increment(1));
					return this.locks.acquireDetached(REQUEST);
				}, new SimpleAsyncTaskExecutor()).join()) {
					assertThatExceptionOfType(CannotAcquireLockException.class)
						.isThrownBy(() -> CurrentLock.with(lease, () -> amount(1)));
				}
			});
		});
	}

	@Test
	void anotherTransactionOfTheSameLeaseDoesNotAgeASnapshot() {
		run(application(Database.MARIADB, 2), () -> {
			try (LockLease lease = transaction().execute((status) -> this.locks.acquireDetached(REQUEST))) {
				transaction().executeWithoutResult((outer) -> {
					assertThat(amount(1)).isZero();
					transaction().execute((inner) -> CurrentLock.with(lease, () -> increment(2)));
					CurrentLock.with(lease, () -> increment(1));
				});
				assertThat(amount(1)).isOne();
			}
		});
	}

	@Test
	void workersWithSnapshotsCommitTogetherUnderOneClaim() {
		run(application(Database.POSTGRESQL, 3)
			.withPropertyValues("spring.datasource.hikari.transaction-isolation=TRANSACTION_REPEATABLE_READ"), () -> {
				for (int round = 0; round < 20; round++) {
					Phaser together = new Phaser(2);
					transaction().execute((outer) -> this.locks.execute(REQUEST, (lease) -> {
						List<CheckedThread> workers = Stream.of(1, 2)
							.map((id) -> new CheckedThread(() -> CurrentLock.with(lease,
									() -> transaction()
										.execute((inner) -> increment(id) + together.arriveAndAwaitAdvance()))))
							.toList();
						workers.forEach(CheckedThread::start);
						workers.forEach(CheckedThread::assertSucceeds);
						return true;
					}));
				}
				assertThat(List.of(amount(1), amount(2))).containsOnly(20);
			});
	}

	@Test
	void aNamesakeMethodOfAnotherBeanKeepsItsOwnTransaction() {
		run(application(Database.H2, 2)
			.withPropertyValues("lock.correctness.backend=transaction", "spring.aop.proxy-target-class=false")
			.withBean("orders", Orders.class)
			.withBean("audit", Audit.class), () -> {
				this.context.getBean("orders", Recorder.class).record(() -> {
					increment(1);
					this.context.getBean("audit", Recorder.class).record(() -> {
						increment(2);
						TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
					});
				});
				assertThat(List.of(amount(1), amount(2))).containsExactly(1, 0);
			});
	}

	private static ApplicationContextRunner application(Database database, int connections) {
		return new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
					DataSourceTransactionManagerAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
					TransactionAutoConfiguration.class, LockAutoConfiguration.class,
					LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withPropertyValues(database.create().toArray(String[]::new))
			.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory",
					"lock.wait-time=1m", "spring.datasource.hikari.maximum-pool-size=" + connections);
	}

	private void run(ApplicationContextRunner application, Runnable program) {
		application.run((started) -> {
			this.context = started;
			this.locks = started.getBean(LockTemplate.class);
			this.jdbc = started.getBean(JdbcTemplate.class);
			this.jdbc.execute("CREATE TABLE counter (id INT PRIMARY KEY, amount INT)");
			this.jdbc.execute("INSERT INTO counter VALUES (1, 0), (2, 0)");
			program.run();
		});
	}

	private TransactionTemplate transaction() {
		return new TransactionTemplate(this.context.getBean(PlatformTransactionManager.class),
				new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW));
	}

	private void afterCommit(Runnable listener) {
		transaction().executeWithoutResult(
				(status) -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void afterCommit() {
						listener.run();
					}
				}));
	}

	private void expireTransaction() {
		((ConnectionHolder) TransactionSynchronizationManager.getResource(this.jdbc.getDataSource()))
			.setTimeoutInSeconds(-60);
	}

	private int increment(int id) {
		return this.jdbc.update("UPDATE counter SET amount = amount + 1 WHERE id = ?", id);
	}

	private int amount(int id) {
		return this.jdbc.queryForObject("SELECT amount FROM counter WHERE id = ?", Integer.class, id);
	}

	interface Recorder {

		void record(Runnable work);

	}

	interface Purgeable {

		void purge();

	}

	static class Orders implements Recorder {

		@Override
		@DistributedLock(key = "orders", mode = LockMode.CORRECTNESS)
		public void record(Runnable work) {
			work.run();
		}

	}

	static class Audit implements Recorder, Purgeable {

		/** Makes the library observe the transactions of this bean. */
		@Override
		@Transactional
		@DistributedLock(key = "audit", mode = LockMode.CORRECTNESS)
		public void purge() {
		}

		@Override
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		public void record(Runnable work) {
			work.run();
		}

	}

}
