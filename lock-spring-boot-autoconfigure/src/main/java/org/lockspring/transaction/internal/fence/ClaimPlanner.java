package org.lockspring.transaction.internal.fence;

import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

import org.lockspring.fencing.FencingGuard;
import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.ClaimWait;
import org.lockspring.transaction.internal.TransactionGuard;
import org.lockspring.transaction.internal.TransactionState;
import org.lockspring.transaction.internal.fence.ClaimPlan.Fact;
import org.lockspring.transaction.internal.fence.ClaimPlan.Occasion;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Collects the facts for each {@link ClaimPlan}: from the settings, the thread, and
 * earlier calls. Thread-safe, since each map stands alone.
 */
final class ClaimPlanner {

	private final boolean claimOnAcquire;

	private final BooleanSupplier keepsData;

	/**
	 * The guards at which the first claim of a sole transaction was enough, by
	 * {@link org.lockspring.LockRequest#transaction}.
	 */
	private final Map<String, List<FencingGuard>> sufficient = new ConcurrentHashMap<>();

	/** The sole transactions whose leases have had another one, and so claim ahead. */
	private final Set<String> shared = ConcurrentHashMap.newKeySet();

	/** How those transactions wait for a blocked key, at each guard that they use. */
	private final Map<String, Map<FencingGuard, ClaimWait>> waits = new ConcurrentHashMap<>();

	/** The time by which all guards had committed the claim of an acquisition. */
	private final Map<ManagedLease, Long> claimedAt = Collections.synchronizedMap(new WeakHashMap<>());

	private final CommittedTokens committed = new CommittedTokens();

	ClaimPlanner(boolean claimOnAcquire, BooleanSupplier keepsData) {
		this.claimOnAcquire = claimOnAcquire;
		this.keepsData = keepsData;
	}

	boolean claimsOnAcquire() {
		return this.claimOnAcquire;
	}

	CommittedTokens committed() {
		return this.committed;
	}

	/**
	 * Return the guards at which a new lease need not claim, because nothing runs before
	 * the claim of its sole transaction.
	 */
	List<FencingGuard> claimedAtBegin(ManagedLease lease) {
		List<FencingGuard> found = this.shared.contains(lease.request().transaction()) ? List.of() : sufficient(lease);
		return (found.isEmpty() || TransactionSynchronizationManager.isActualTransactionActive()
				|| TransactionSynchronizationManager.isSynchronizationActive() || this.keepsData.getAsBoolean())
						? List.of() : found;
	}

	/** Note that all guards have committed the claim of a new lease. */
	void claimedAhead(ManagedLease lease) {
		this.claimedAt.put(lease.acquisition(), System.nanoTime());
	}

	/** Learn from the sole transaction that has just begun, if it is its first run. */
	void learn(ManagedLease lease, List<FencingGuard> joining) {
		String declared = lease.request().transaction();
		if (hasLearned(lease)) {
			return;
		}
		Map<FencingGuard, ClaimWait> found = new LinkedHashMap<>();
		joining.forEach((guard) -> found.put(guard, TransactionGuard.of(guard).waitBeforeBegin()));
		this.waits.put(declared, found);
		remember(lease, joining.stream().filter(FencingGuard::readsAfterClaim).toList());
	}

	boolean hasLearned(ManagedLease lease) {
		return this.sufficient.containsKey(lease.request().transaction());
	}

	/** Remember the guards at which the claim of the sole transaction is enough. */
	void remember(ManagedLease lease, List<FencingGuard> guards) {
		this.sufficient.put(lease.request().transaction(), guards);
	}

	/**
	 * Learn that a lease has another transaction than the one that it declares. Unless
	 * the token is committed, that transaction fails whenever the declared one loses its
	 * claim, and nothing protects a value that was read before it began.
	 */
	void learnOfFurtherTransaction(ManagedLease lease) {
		// A listener after the declared transaction finds the token committed
		if (!lease.request().transaction().isEmpty() && lease.commits() == 0) {
			this.shared.add(lease.request().transaction());
		}
	}

	Map<FencingGuard, ClaimWait> waits(ManagedLease lease) {
		return this.waits.getOrDefault(lease.request().transaction(), Map.of());
	}

	/** Plan a claim in the current transaction. */
	ClaimPlan plan(Occasion occasion, ManagedLease lease, FencingGuard guard) {
		Set<Fact> facts = EnumSet.noneOf(Fact.class);
		if (this.claimOnAcquire) {
			facts.add(Fact.CLAIMS_ON_ACQUIRE);
		}
		if (guard.keepsFirstClaim()) {
			facts.add(Fact.KEEPS_FIRST_CLAIM);
		}
		// The others matter on one occasion only
		if (occasion == Occasion.SOLE && sufficient(lease).contains(guard)) {
			facts.add(Fact.READS_AFTER_CLAIM);
		}
		if (occasion == Occasion.SOLE && this.keepsData.getAsBoolean()) {
			facts.add(Fact.KEEPS_DATA);
		}
		if (occasion == Occasion.BEGIN && this.claimOnAcquire && this.committed.contains(lease, guard)) {
			facts.add(Fact.TOKEN_COMMITTED);
		}
		if (occasion == Occasion.INSIDE && beganAfterClaim(lease)) {
			facts.add(Fact.BEGAN_AFTER_CLAIM);
		}
		return ClaimPlan.of(occasion, facts);
	}

	List<FencingGuard> sufficient(ManagedLease lease) {
		return this.sufficient.getOrDefault(lease.request().transaction(), List.of());
	}

	/** On MySQL, a needless comparison of the snapshot could start it too early. */
	private boolean beganAfterClaim(ManagedLease lease) {
		Long claimed = this.claimedAt.get(lease.acquisition());
		return claimed != null && TransactionState.current().beganAfter(claimed);
	}

}
