package org.lockspring.composition;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.lockspring.core.LockBackends;
import org.lockspring.core.LockTemplate;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import org.lockspring.transaction.DeferredRelease;
import org.lockspring.transaction.TransactionFence;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

class BlockingClaimTests extends ClaimContract {

	@Override
	Engine start(DriverManagerDataSource database, MemoryLockBackend store) {
		JdbcFencingGuard guard = new JdbcFencingGuard(database, "memory", Duration.ofSeconds(1), Duration.ofDays(1));
		TransactionFence fence = new TransactionFence(() -> List.of(guard), false, () -> false);
		JdbcTransactionManager manager = new JdbcTransactionManager(database);
		fence.register(manager);
		TransactionTemplate transaction = new TransactionTemplate(manager);
		transaction.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
		LockTemplate locks = new LockTemplate(new LockBackends(store, store), LongTtl.settings("app"),
				List.of(fence, new DeferredRelease()));
		JdbcTemplate jdbc = new JdbcTemplate(database);
		return new Engine() {

			@Override
			public void deposit() {
				locks.execute(REQUEST, (lease) -> transaction
					.execute((status) -> jdbc.update("UPDATE account SET balance = balance + 1")));
			}

			@Override
			public void depositAfterRead(Runnable meanwhile) {
				transaction.executeWithoutResult((status) -> {
					jdbc.queryForList("SELECT balance FROM account");
					CompletableFuture.runAsync(meanwhile).join();
					deposit();
				});
			}

			@Override
			public void close() {
				locks.close();
				guard.close();
			}

		};
	}

}
