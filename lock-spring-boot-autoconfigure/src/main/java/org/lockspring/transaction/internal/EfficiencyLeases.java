package org.lockspring.transaction.internal;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.OnUnavailable;
import org.lockspring.core.internal.hook.LeaderKeys;
import org.lockspring.core.internal.hook.SubmissionRequests;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.internal.ManagedLease;

/**
 * The EFFICIENCY leases under which one writing transaction works. It must not commit if
 * one of them is known to be lost. The check sends no request, and is no fence: the lock
 * can be lost unnoticed, or right afterwards.
 */
public final class EfficiencyLeases {

	/** Each lease with the number of its commits that belong to earlier work. */
	private final Map<HeldLease, Long> leases = new ConcurrentHashMap<>(2);

	/** Note that the transaction begins under a lease, or that a lease enters it. */
	public void add(LockLease lease) {
		if (!(ManagedLease.of(lease).acquisition() instanceof HeldLease held) || !isReliedOn(held) || held.isClosed()) {
			return;
		}
		if (!held.isHandedOut() || isLeadersWork(lease, held)) {
			// The critical section accounts for its earlier commits when it fails
			this.leases.putIfAbsent(held, held.commits());
		}
		else if (!held.isKnownLost()) {
			// A lost lease that nobody closes stays on its thread, and would fail all
			// unrelated transactions there
			this.leases.putIfAbsent(held, 0L);
		}
	}

	/**
	 * The application expects to outlive a lock without renewal, and to work without one
	 * whose store may be unavailable. The lock of a submission protects no data.
	 */
	private static boolean isReliedOn(HeldLease lease) {
		return lease.mode() == LockMode.EFFICIENCY && lease.request().autoRenew()
				&& lease.settings().onUnavailable() != OnUnavailable.RUN
				&& !SubmissionRequests.contains(lease.request());
	}

	/**
	 * An election passes a handle to its jobs and listeners. Its own thread has none, and
	 * announces the end of the leadership under the lost lease.
	 */
	private static boolean isLeadersWork(LockLease bound, HeldLease held) {
		return LeaderKeys.contains(held.key()) && (!(bound instanceof HeldLease) || held.turns().isTask());
	}

	/**
	 * Check right before the commit that the transaction may commit.
	 * @throws LockLostException if a lock is known to be lost
	 * @throws org.lockspring.LockOutcomeUnknownException instead, after another commit
	 */
	public void check() {
		this.leases.forEach((lease, commitsBefore) -> {
			if (lease.isKnownLost()) {
				throw lease.outcome(
						new LockLostException("Lock %s was lost before the transaction committed; it is rolled back"
							.formatted(LockRequest.describe(lease.key()))),
						commitsBefore);
			}
		});
	}

	/** Return whether {@link #check} would fail. */
	public boolean hasLost() {
		return this.leases.keySet().stream().anyMatch(HeldLease::isKnownLost);
	}

	/** Note that a statement may commit the work so far. */
	public void mayCommit() {
		this.leases.keySet().forEach((lease) -> lease.committed(false));
	}

	/** Note that the transaction has committed, or may have. */
	public void committed() {
		mayCommit();
		this.leases.clear();
	}

}
