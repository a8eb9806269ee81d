package org.lockspring.transaction;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.report.Reporter;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.internal.fence.DeferredRelease;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;

/** A transaction re-enters a lock just when its release has been decided. */
@Tag("extended")
@UsesServer("h2")
class KeptLockRaceTests {

	private static final LockRequest REQUEST = LockRequest.of("k").withWaitTime(Duration.ZERO);

	private final JdbcTransactionManager manager = new JdbcTransactionManager(
			new DriverManagerDataSource("jdbc:h2:mem:"));

	private final TransactionThread owner = new TransactionThread("owner", this.manager);

	private final TransactionThread late = new TransactionThread("late", this.manager);

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final LockTemplate locks = new LockTemplate(new LockBackends(this.store, this.store),
			LongTtl.settings("app"), List.of(new ReentryBeforeRelease()));

	private final LockLease lease = this.locks.acquireDetached(REQUEST);

	@AfterEach
	void close() {
		this.owner.close();
		this.late.close();
		this.locks.close();
	}

	@Test
	void lockIsKeptAlthoughItsLastHolderHasFoundNoTransaction() {
		this.lease.close();
		assertKeptUntilTheLateCommit();
	}

	@Test
	void lockIsKeptAlthoughTheTransactionThatKeptItHasEnded() {
		this.owner.begin().join();
		this.owner.run(this.lease::close).join();
		this.owner.commit().join();
		assertKeptUntilTheLateCommit();
	}

	private void assertKeptUntilTheLateCommit() {
		assertThat(this.locks.findHolder("k")).isPresent();
		this.late.commit().join();
		assertThat(this.locks.findHolder("k")).isEmpty();
	}

	private final class ReentryBeforeRelease implements LeaseHooks {

		private final DeferredRelease deferred = new DeferredRelease(new Reporter());

		private final AtomicBoolean reentered = new AtomicBoolean();

		@Override
		public void entering(List<? extends ManagedLease> entered) {
			this.deferred.entering(entered);
		}

		@Override
		public boolean keep(ManagedLease left, Runnable release) {
			boolean kept = this.deferred.keep(left, () -> {
				reenter();
				release.run();
			});
			if (!kept) {
				reenter();
			}
			return kept;
		}

		private void reenter() {
			KeptLockRaceTests test = KeptLockRaceTests.this;
			if (!this.reentered.getAndSet(true)) {
				test.late.begin().join();
				test.late.run(() -> CurrentLock.with(test.lease, () -> test.locks.execute(REQUEST, LockLease::key)))
					.join();
			}
		}

	}

}
