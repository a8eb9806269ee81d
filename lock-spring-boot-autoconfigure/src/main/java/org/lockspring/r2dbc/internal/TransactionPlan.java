package org.lockspring.r2dbc.internal;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.SoleTransaction;
import org.lockspring.transaction.internal.fence.ReactivePlanner;
import reactor.core.publisher.Mono;

import org.springframework.transaction.TransactionDefinition;

/**
 * The claims that one transaction can spare, because it is the entire critical section of
 * a lease. It exchanges its facts with the planner that blocking transactions have.
 */
public final class TransactionPlan {

	private static final TransactionPlan NONE = new TransactionPlan(null, List.of(), List.of());

	/** {@code null} only if there are no sole leases. */
	private final @Nullable ReactivePlanner planner;

	/** The leases whose critical section consists of the transaction. */
	private final List<ManagedLease> sole;

	/** Those of them that have not claimed before it. */
	private final List<ManagedLease> unclaimed;

	private TransactionPlan(@Nullable ReactivePlanner planner, List<ManagedLease> sole, List<ManagedLease> unclaimed) {
		this.planner = planner;
		this.sole = sole;
		this.unclaimed = unclaimed;
	}

	/**
	 * Plan a transaction that is about to begin.
	 * @param planner {@code null} if no claim may be spared
	 * @param inner whether the chain has another transaction
	 */
	public static TransactionPlan of(@Nullable ReactivePlanner planner, TransactionDefinition definition,
			List<LockLease> leases, boolean inner) {
		if (planner == null || definition.isReadOnly() || leases.isEmpty()) {
			return NONE;
		}
		List<ManagedLease> fenced = leases.stream()
			.filter((lease) -> lease.mode() == LockMode.CORRECTNESS)
			.map(ManagedLease::of)
			.toList();
		List<ManagedLease> sole = fenced.stream().filter((lease) -> !inner && declares(lease, definition)).toList();
		if (sole.size() < fenced.size()) {
			fenced.stream().filter((lease) -> !sole.contains(lease)).forEach(planner::learnOfFurtherTransaction);
		}
		return new TransactionPlan(planner, sole, sole.stream().filter(planner::hasLeftClaim).toList());
	}

	private static boolean declares(ManagedLease lease, TransactionDefinition definition) {
		String name = definition.getName();
		return name != null && !name.isEmpty() && SoleTransaction.declares(lease.request().transaction(), name);
	}

	/** Return whether the transaction is the entire critical section of a lease. */
	private boolean isSole() {
		return !this.sole.isEmpty();
	}

	/** Return the name of a lock that has left its claim to the transaction. */
	public Optional<String> unclaimedLock() {
		return this.unclaimed.stream().findFirst().map(LockLease::name);
	}

	/** Return whether the transaction makes the lease's first claim. */
	boolean claimsFirst(LockLease lease) {
		return this.unclaimed.contains(ManagedLease.of(lease));
	}

	/** Learn from the transaction that has just claimed, if it is its first run. */
	Mono<Void> learn(Supplier<R2dbcSession> session) {
		return this.sole.stream().allMatch((lease) -> planner().hasLearned(lease)) ? Mono.empty()
				: session.get()
					.readsAfterClaim()
					.doOnNext((fresh) -> this.sole.forEach((lease) -> planner().learn(lease, fresh)))
					.then();
	}

	/** Note how the transaction has reached its commit. */
	void committing(Supplier<R2dbcSession> session) {
		// Its own SQL may have ended it, and begun another one without a claim
		if (isSole() && !session.get().keepsFirstClaim()) {
			this.sole.forEach(planner()::learnOfFurtherTransaction);
		}
	}

	/** Return whether a claim must be sent again before the commit. */
	boolean repeats(LockLease lease, R2dbcSession session) {
		// The repetition also looks for the inner commits of newer holders
		return !claimsFirst(lease) || planner().checksAtCommit(session.keepsFirstClaim());
	}

	private ReactivePlanner planner() {
		return Objects.requireNonNull(this.planner);
	}

}
