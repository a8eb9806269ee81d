package org.lockspring.transaction.internal.fence;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

import org.lockspring.fencing.FencingGuard;
import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.fence.ClaimPlan.Fact;
import org.lockspring.transaction.internal.fence.ClaimPlan.Lookup;
import org.lockspring.transaction.internal.fence.ClaimPlan.Occasion;

/**
 * The {@link ClaimPlanner} for the reactive transactions at one guard. No thread knows
 * them, so they state their facts themselves. Never blocks.
 */
public final class ReactivePlanner {

	private final ClaimPlanner planner;

	private final FencingGuard guard;

	ReactivePlanner(ClaimPlanner planner, FencingGuard guard) {
		this.planner = planner;
		this.guard = guard;
	}

	/** Return whether the lease's sole transaction has run before. */
	public boolean hasLearned(ManagedLease lease) {
		return this.planner.hasLearned(lease);
	}

	/** Learn from the first run of the lease's sole transaction. */
	public void learn(ManagedLease lease, boolean readsAfterClaim) {
		this.planner.remember(lease, readsAfterClaim ? List.of(this.guard) : List.of());
	}

	/** Learn that the lease has another transaction than the one that it declares. */
	public void learnOfFurtherTransaction(ManagedLease lease) {
		if (isSufficient(lease)) {
			this.planner.learnOfFurtherTransaction(lease);
		}
	}

	/** Return whether the acquisition has left its claim to the sole transaction. */
	public boolean hasLeftClaim(ManagedLease lease) {
		return this.planner.claimsOnAcquire() && isSufficient(lease)
				&& !this.planner.committed().contains(lease, this.guard);
	}

	private boolean isSufficient(ManagedLease lease) {
		return this.planner.sufficient(lease).contains(this.guard);
	}

	/**
	 * Return whether such a claim needs a check before the commit.
	 * @param keepsFirstClaim whether nothing can have undone it without preventing the
	 * commit
	 */
	public boolean checksAtCommit(boolean keepsFirstClaim) {
		// An acquisition leaves its claim only with these facts, and if it keeps no data
		Set<Fact> facts = EnumSet.of(Fact.CLAIMS_ON_ACQUIRE, Fact.READS_AFTER_CLAIM);
		if (keepsFirstClaim) {
			facts.add(Fact.KEEPS_FIRST_CLAIM);
		}
		ClaimPlan plan = ClaimPlan.of(Occasion.SOLE, facts);
		return plan.repeatsClaim() || plan.lookup() != Lookup.NEVER;
	}

}
