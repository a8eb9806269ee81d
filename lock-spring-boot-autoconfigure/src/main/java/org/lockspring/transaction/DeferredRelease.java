package org.lockspring.transaction;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.ManagedLease;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Keeps a lock that was acquired or entered inside an open transaction until the
 * transaction has completed, including its callbacks such as
 * {@code @TransactionalEventListener}. Another caller could otherwise acquire the lock
 * and still read the old data. The lock is also kept if the lease is closed while the
 * transaction is suspended, or by another thread.
 *
 * @since 0.1.0
 */
public final class DeferredRelease implements LeaseParticipant, TransactionExecutionListener, AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(DeferredRelease.class);

	private final Map<ManagedLease, Users> leases = new ConcurrentHashMap<>();

	private final Set<String> reported = ConcurrentHashMap.newKeySet();

	/** Create a participant that no transaction uses yet. */
	public DeferredRelease() {
	}

	@Override
	public void acquired(ManagedLease lease) {
		if (CurrentTransaction.isOpen()) {
			register(lease);
		}
	}

	@Override
	public void entering(ManagedLease lease) {
		if (CurrentTransaction.callbacks(TransactionLease.class).noneMatch((found) -> found.lease.equals(lease))) {
			acquired(lease);
		}
	}

	@Override
	public boolean keep(ManagedLease lease, Runnable release) {
		entering(lease);
		// Atomic, because a transaction may complete in another thread
		Users users = this.leases.computeIfPresent(lease, (key, present) -> new Users(present.transactions(), release));
		if (users == null) {
			return false;
		}
		TransactionLease found = users.transactions().get(0);
		if (this.reported.add(found.transaction)) {
			logger.warn(("Lock %s ends inside the open transaction '%s' and is kept until that completes. "
					+ "Callers that wait for a lock inside a transaction also occupy their connections: they can use up "
					+ "the connection pool, so that the holder of the lock finds no connection. Acquire the lock outside "
					+ "the transaction")
				.formatted(LockRequest.describe(lease.key()), found.transaction));
		}
		return true;
	}

	@Override
	public Collection<ManagedLease> kept() {
		return this.leases.values()
			.stream()
			.filter((users) -> users.release() != null)
			.flatMap((users) -> users.transactions().stream())
			.filter((kept) -> kept.thread.equals(Thread.currentThread()))
			.map((kept) -> kept.lease)
			.toList();
	}

	@Override
	public void beforeCommit(TransactionExecution transaction) {
		CurrentTransaction.callbacks(TransactionLease.class).forEach(TransactionLease::addCallback);
	}

	@Override
	public void beforeRollback(TransactionExecution transaction) {
		CurrentTransaction.callbacks(TransactionLease.class).forEach(TransactionLease::addCallback);
	}

	private void register(ManagedLease lease) {
		TransactionLease registered = new TransactionLease(lease);
		this.leases.merge(lease, new Users(List.of(registered), null),
				(present, added) -> new Users(
						Stream.concat(present.transactions().stream(), Stream.of(registered)).toList(),
						present.release()));
		TransactionSynchronizationManager.registerSynchronization(registered);
	}

	private void unregister(TransactionLease completed) {
		AtomicReference<@Nullable Runnable> release = new AtomicReference<>();
		this.leases.computeIfPresent(completed.lease, (key, present) -> {
			List<TransactionLease> others = present.transactions()
				.stream()
				.filter((other) -> !other.equals(completed))
				.toList();
			release.set(others.isEmpty() ? present.release() : null);
			return others.isEmpty() ? null : new Users(others, present.release());
		});
		Optional.ofNullable(release.get()).ifPresent(Runnable::run);
	}

	/**
	 * The open transactions that have worked under one lease.
	 *
	 * @param release what the last of them runs; {@code null} while a critical section
	 * has the lease
	 */
	private record Users(List<TransactionLease> transactions, @Nullable Runnable release) {
	}

	/** One lease inside one transaction. Its last callback releases the lock. */
	private final class TransactionLease implements TransactionSynchronization {

		private final ManagedLease lease;

		private final Thread thread = Thread.currentThread();

		private final String transaction = String
			.valueOf(TransactionSynchronizationManager.getCurrentTransactionName());

		private int callbacks = 1;

		TransactionLease(ManagedLease lease) {
			this.lease = lease;
		}

		/**
		 * Let another callback release the lock. Callbacks of equal order are called as
		 * they were registered, and the application has registered its own by now.
		 */
		void addCallback() {
			this.callbacks++;
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

				@Override
				public void afterCompletion(int status) {
					TransactionLease.this.afterCompletion(status);
				}

			});
		}

		@Override
		public void afterCompletion(int status) {
			this.callbacks--;
			if (this.callbacks == 0) {
				unregister(this);
			}
		}

	}

}
