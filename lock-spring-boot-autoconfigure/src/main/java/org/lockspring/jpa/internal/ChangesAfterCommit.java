package org.lockspring.jpa.internal;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.transaction.internal.TransactionCallbacks;
import org.lockspring.transaction.internal.TransactionReports;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Reports the changes that callbacks make to the persistence context of a transaction
 * that has committed under a {@code CORRECTNESS} lock. No fenced transaction writes them.
 */
final class ChangesAfterCommit implements TransactionSynchronization {

	static final String REMEDY = "Add @Transactional(propagation = REQUIRES_NEW) to the listener, and load the entities there";

	private final ManagedLease lease;

	private final List<ManagedEntities> contexts;

	private final Consumer<ManagedEntity> unwritten;

	private final Reporter reporter;

	private ChangesAfterCommit(ManagedLease lease, List<ManagedEntities> contexts, Consumer<ManagedEntity> unwritten,
			Reporter reporter) {
		this.unwritten = unwritten;
		this.lease = lease;
		this.contexts = contexts;
		this.reporter = reporter;
	}

	/**
	 * Watch the thread's transaction, unless that has been done for another lock.
	 * @param unwritten receives each entity that a callback has changed
	 */
	static void watch(LockLease lease, Supplier<List<ManagedEntities>> contexts, Consumer<ManagedEntity> unwritten,
			Reporter reporter) {
		ManagedLease managed = ManagedLease.of(lease);
		if (managed.isFromStore() && lease.mode() == LockMode.CORRECTNESS && TransactionState.current().isOpen()) {
			TransactionState.current()
				.callbacks()
				.ifPresent((callbacks) -> callbacks.state(ChangesAfterCommit.class, () -> {
					ChangesAfterCommit watcher = new ChangesAfterCommit(managed, contexts.get(), unwritten, reporter);
					callbacks.registerFirst(watcher);
					return watcher;
				}));
		}
	}

	@Override
	public void afterCommit() {
		// Comparing all entities is not worth it without a callback of the application
		if (this.contexts.isEmpty() || !TransactionCallbacks.hasApplicationCallbacks()) {
			return;
		}
		Report report = TransactionReports.of(Risk.CHANGE_AFTER_COMMIT, false, this.lease,
				"an after-commit listener has changed entities of this transaction. The change is not stored", REMEDY);
		if (this.reporter.isIntended(report.risk(), report.names())) {
			return;
		}
		Set<Object> before = Collections.newSetFromMap(new IdentityHashMap<>());
		before.addAll(changed());
		long commits = this.lease.commits();
		// The last callback, because listeners run after the completion
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCompletion(int status) {
				// A listener's own transaction may have merged what it has changed
				boolean merged = ChangesAfterCommit.this.lease.commits() > commits + 1;
				if (hasQueuedWrites() || (!merged && !before.containsAll(changed()))) {
					ChangesAfterCommit.this.reporter.report(report);
					open().forEach((context) -> context.unwritten(before).forEach(ChangesAfterCommit.this.unwritten));
				}
			}

		});
	}

	private Stream<ManagedEntities> open() {
		return this.contexts.stream().filter((context) -> context.session().isOpen());
	}

	private boolean hasQueuedWrites() {
		return open().anyMatch((context) -> context.session().getActionQueue().hasAnyQueuedActions());
	}

	private List<Object> changed() {
		return open().flatMap((context) -> context.changed().stream()).toList();
	}

}
