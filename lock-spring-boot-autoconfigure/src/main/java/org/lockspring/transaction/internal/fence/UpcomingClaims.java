package org.lockspring.transaction.internal.fence;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.JointGuard;
import org.lockspring.transaction.internal.TransactionState;

/**
 * The leases that one transaction is about to claim, in that order. When a lease has its
 * turn, those that directly follow it may become members of its {@link JointClaim}. A
 * lease whose claim another transaction owns is never one. Belongs to the transaction's
 * thread.
 */
final class UpcomingClaims {

	/** Keeps a statement far below the limits for parameters and packets. */
	private static final int MAX_MEMBERS = 500;

	private final Deque<ManagedLease> waiting = new ArrayDeque<>(0);

	/** The claims whose leases have yet to have their turn. */
	private final Map<ClaimKey, Claim> prepared = new HashMap<>(0);

	/** Whether other threads may have the leases, and so could claim meanwhile. */
	private final boolean shared;

	private UpcomingClaims(boolean shared) {
		this.shared = shared;
	}

	/** Return those of a transaction that begins. The caller must {@link #end} them. */
	static UpcomingClaims atBegin(List<ManagedLease> leases) {
		UpcomingClaims upcoming = new UpcomingClaims(true);
		upcoming.expect(leases);
		return upcoming;
	}

	/**
	 * Return those of the latest call that has acquired locks in the open transaction.
	 */
	static UpcomingClaims inside() {
		Supplier<UpcomingClaims> none = () -> new UpcomingClaims(false);
		return TransactionState.current()
			.callbacks()
			.map((callbacks) -> callbacks.state(UpcomingClaims.class, none))
			.orElseGet(none);
	}

	/** Replace the leases. */
	void expect(List<ManagedLease> leases) {
		this.waiting.clear();
		this.waiting.addAll(leases);
	}

	/**
	 * Return the claim of a lease that has its turn.
	 * @param joins whether further leases may be claimed with it
	 * @param factory creates the claim of a lease at the same guard
	 */
	Claim next(ManagedLease lease, ClaimKey key, boolean joins, Function<ManagedLease, Claim> factory) {
		Claim member = this.prepared.remove(key);
		if (member != null) {
			return member;
		}
		Claim first = factory.apply(lease);
		if (lease.equals(this.waiting.peekFirst())) {
			this.waiting.removeFirst();
			JointGuard guard = (joins && lease.isValid() && isNextLike(lease)) ? first.jointGuard() : null;
			if (guard != null && prepare(first)) {
				join(guard, lease, first, factory);
				this.prepared.remove(key);
			}
		}
		return first;
	}

	private void join(JointGuard guard, ManagedLease lease, Claim first, Function<ManagedLease, Claim> factory) {
		List<Claim> members = new ArrayList<>(List.of(first));
		ManagedLease last = lease;
		while (members.size() < MAX_MEMBERS && isNextLike(last)) {
			Claim next = factory.apply(this.waiting.getFirst());
			if (!next.plan().equals(first.plan()) || !prepare(next)) {
				break;
			}
			members.add(next);
			last = this.waiting.removeFirst();
		}
		if (members.size() > 1) {
			JointClaim joint = new JointClaim(guard, members, first.plan());
			members.forEach((member) -> member.join(joint));
		}
	}

	/**
	 * Return whether the next lease has the same guards and occasion, but another row.
	 */
	private boolean isNextLike(ManagedLease lease) {
		ManagedLease next = this.waiting.peekFirst();
		return next != null && next.isValid() && next.isSent() == lease.isSent() && !next.name().equals(lease.name())
				&& next.request().transaction().equals(lease.request().transaction());
	}

	private boolean prepare(Claim claim) {
		if (this.shared && !claim.reserve()) {
			return false;
		}
		this.prepared.put(claim.key(), claim);
		return true;
	}

	/** Give up the claims that have had no turn, for which other threads may wait. */
	void end() {
		this.prepared.values().forEach((claim) -> claim.end(false));
	}

}
