package org.lockspring.composition;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockRetryPredicate;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockTemplate;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.SqlServers;
import org.lockspring.transaction.internal.fence.DeferredRelease;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

class BlockingClaimTests extends ClaimContract {

	@Override
	Engine start(DriverManagerDataSource database, MemoryLockBackend store) {
		JdbcFencingGuard guard = new JdbcFencingGuard(database, "memory", Duration.ofSeconds(1), Duration.ofDays(1));
		TransactionFence fence = new TransactionFence(() -> List.of(guard), false, () -> false, this.reporter);
		JdbcTransactionManager manager = new JdbcTransactionManager(database);
		fence.register(manager);
		TransactionTemplate transaction = new TransactionTemplate(manager);
		transaction.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
		LockTemplate locks = new LockTemplate(new LockBackends(store, store), LongTtl.settings("app"),
				List.of(fence, new DeferredRelease(new Reporter()), observations()));
		JdbcTemplate jdbc = new JdbcTemplate(database);
		return new Engine() {

			@Override
			public void deposit() {
				locks.execute(REQUEST, (lease) -> transaction
					.execute((status) -> jdbc.update("UPDATE account SET balance = balance + 1")));
			}

			@Override
			public void depositAfterRead(Runnable meanwhile, Runnable beforeRetry) {
				transaction.executeWithoutResult((status) -> {
					jdbc.queryForList("SELECT balance FROM account");
					CompletableFuture.runAsync(meanwhile).join();
					try {
						deposit();
					}
					catch (RuntimeException ex) {
						if (beforeRetry == null) {
							throw ex;
						}
						beforeRetry.run();
						deposit();
					}
				});
			}

			@Override
			public void close() {
				locks.close();
				guard.close();
			}

		};
	}

	/** The JPA refresh can refuse a lease in this way. */
	@OnBothDatabases
	void transactionThatHasClaimedForARefusedLeaseDoesNotWaitForTheNextHolder(String platform) {
		DriverManagerDataSource database = SqlServers.freshDatabase(platform, "fence");
		MemoryLockBackend store = new MemoryLockBackend();
		LeaseParticipant refusing = new LeaseParticipant() {
			@Override
			public void acquired(LockLease lease) {
				throw new IllegalStateException("stale");
			}
		};
		try (JdbcFencingGuard guard = new JdbcFencingGuard(database, "memory", Duration.ofSeconds(1),
				Duration.ofDays(1));
				LockTemplate rival = new LockTemplate(store, LongTtl.settings("app"));
				LockTemplate locks = new LockTemplate(new LockBackends(store, store), LongTtl.settings("app"), List
					.of(new TransactionFence(() -> List.of(guard), true, () -> false, new Reporter()), refusing))) {
			new TransactionTemplate(new JdbcTransactionManager(database)).executeWithoutResult((status) -> {
				assertThatIllegalStateException().isThrownBy(() -> locks.execute(REQUEST, (lease) -> true));
				try (LockLease next = rival.acquireDetached(REQUEST)) {
					assertThatThrownBy(() -> locks.execute(REQUEST, (lease) -> true))
						.isInstanceOf(LockLostException.class)
						.matches(new LockRetryPredicate());
				}
				status.setRollbackOnly();
			});
		}
	}

}
