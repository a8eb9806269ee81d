package org.lockspring.transaction.internal.fence;

import java.util.Objects;
import java.util.Optional;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.report.Reporter;
import org.lockspring.transaction.internal.JoinedLocks;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The risks of the locks that one transaction keeps beyond their critical sections. They
 * are reported together when it has ended, because only then is it known which apply.
 * Synchronized, because another thread may close a lease.
 */
final class KeptLocks {

	private final @Nullable String transaction = TransactionSynchronizationManager.getCurrentTransactionName();

	/** The first kept lease; {@code null} if there is nothing to report. */
	private @Nullable ManagedLease first;

	/** Whether each lease is that of a method with its own transaction. */
	private boolean separable = true;

	/** Whether the transaction has asked for a lock while it kept another. */
	private boolean nested;

	/** Whether the transaction declares a level above READ COMMITTED. */
	private final boolean keepsSnapshot = Objects.requireNonNullElse(
			TransactionSynchronizationManager.getCurrentTransactionIsolationLevel(),
			TransactionDefinition.ISOLATION_DEFAULT) > TransactionDefinition.ISOLATION_READ_COMMITTED;

	/** Whether an EFFICIENCY holder may have worked with an old snapshot. */
	private boolean stale;

	static Optional<KeptLocks> current() {
		return TransactionState.current()
			.callbacks()
			.map((callbacks) -> callbacks.state(KeptLocks.class, KeptLocks::new));
	}

	synchronized void acquiring() {
		this.nested |= this.first != null;
	}

	synchronized void kept(ManagedLease lease, boolean ownTransaction) {
		this.first = (this.first != null) ? this.first : lease;
		this.separable &= ownTransaction;
		// In CORRECTNESS, the claim refuses an old snapshot
		this.stale |= this.keepsSnapshot && !ownTransaction && lease.mode() == LockMode.EFFICIENCY;
	}

	/** Report the transaction, once. */
	synchronized void ended(Reporter reporter) {
		ManagedLease kept = this.first;
		this.first = null;
		if (kept != null) {
			JoinedLocks.report(reporter, this.transaction, this.stale, kept.key(), problem(), remedy(kept));
		}
	}

	private String problem() {
		String problem = "a lock ends inside the open transaction, and is kept until that completes"
				+ (this.separable ? ", although the locked method has its own transaction"
						: ". Waiting callers occupy their connections, and can use up the connection pool");
		if (this.nested) {
			problem += ". The transaction then takes a second key, so calls with keys in different orders can deadlock";
		}
		if (this.stale) {
			problem += ". Above READ COMMITTED, EFFICIENCY allows a stale read from an old snapshot, or refuses the query";
		}
		return problem;
	}

	private String remedy(ManagedLease lease) {
		if (this.separable) {
			return JoinAdvice.remedy(lease);
		}
		return this.nested
				? "Acquire all keys outside the transaction, with one annotation on the method that begins it"
				: "Acquire the lock outside the transaction, on the method that begins it";
	}

}
