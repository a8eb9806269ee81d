package org.lockspring.transaction.internal.fence;

import java.util.Optional;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.hook.Admission;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.ClaimStatus;
import org.lockspring.transaction.internal.JointGuard;
import org.lockspring.transaction.internal.OpenClaim;
import org.lockspring.transaction.internal.TransactionConflictException;
import org.lockspring.transaction.internal.TransactionGuard;

import org.springframework.core.task.SimpleAsyncTaskExecutor;

/**
 * The claim of one transaction at one guard. It belongs to the transaction's thread, and
 * other transactions see only its {@link SharedClaim}.
 * <p>
 * Only the first open transaction of a lease sends a claim, and is its <em>owner</em>. A
 * second one would wait for the row that the first has locked, while the first may be
 * waiting for the second. So it is a <em>borrower</em>, with a {@link Loan}. If it finds
 * no claim to borrow at its commit, it becomes an owner then.
 * <p>
 * A borrower that begins before the token is committed can commit only if the claim that
 * it began under has lasted: until now, or until its lender's commit.
 * <p>
 * Until then, an older holder can commit whenever no claim is in force. So each further
 * claim {@linkplain org.lockspring.transaction.internal.Claimant#uncommittedSince looks
 * for such a commit}, unless it only repeats one that nothing has put in doubt.
 * <p>
 * {@link #runChecks} shows the checks before a commit in their order, and the
 * {@link ClaimPlan} which of them run. The owners of several keys may share their
 * requests in a {@link JointClaim}.
 */
final class Claim {

	/** Repeats a claim on the connection of another thread. */
	static final Executor REPETITIONS = new SimpleAsyncTaskExecutor("lock-claim-");

	private final ClaimKey key;

	private final ConcurrentMap<ClaimKey, SharedClaim> openClaims;

	private final ClaimPlan plan;

	private final LeaseClaimant claimant;

	private final TransactionGuard guard;

	private final CommittedTokens tokens;

	private final SharedClaim own;

	/** Whether the transaction has sent this claim itself. */
	private boolean owner;

	/** {@code null} for an owner, and for a borrower that has deferred its claim. */
	private @Nullable Loan loan;

	/** The loan under which the transaction began, even if it has another one now. */
	private @Nullable Loan firstLoan;

	/** {@code null} unless it shares its requests with those of other keys. */
	private @Nullable JointClaim joint;

	/** Whether the claim's request has looked for the inner commits of newer holders. */
	private boolean lookedUp;

	/** Whether the loan has passed all checks. */
	private boolean loanSecured;

	Claim(ClaimKey key, ConcurrentMap<ClaimKey, SharedClaim> openClaims, ClaimPlan plan, ManagedLease lease,
			CommittedTokens tokens) {
		this.key = key;
		this.openClaims = openClaims;
		this.plan = plan;
		this.claimant = new LeaseClaimant(lease, () -> tokens.uncommittedSince(lease, key.guard()));
		this.tokens = tokens;
		this.guard = this.claimant.at(key.guard());
		this.own = new SharedClaim(key, openClaims, lease, plan);
	}

	ClaimKey key() {
		return this.key;
	}

	ClaimPlan plan() {
		return this.plan;
	}

	boolean isValid() {
		return this.claimant.lease().isValid();
	}

	JointGuard.Member describe() {
		return new JointGuard.Member(this.key.resource(), this.key.token(), this.claimant);
	}

	/** Return {@code null} if this claim is borrowed, or has to be sent by itself. */
	@Nullable JointGuard jointGuard() {
		return (this.openClaims.containsKey(this.key) || this.claimant.uncommittedSince().isPresent()) ? null
				: this.guard.jointly();
	}

	/**
	 * Become the key's owner ahead of {@link #make}, unless it has one. Other threads
	 * then wait for that call, or for {@link #end}.
	 */
	boolean reserve() {
		return this.openClaims.putIfAbsent(this.key, this.own) == null;
	}

	void join(JointClaim joint) {
		this.joint = joint;
	}

	/**
	 * Claim in the current transaction, or borrow the claim of another one.
	 * <p>
	 * Once a transaction has borrowed from another thread, it is a borrower for its later
	 * keys too, and claims them only at its commit if its plan allows that. If it owned
	 * one, that thread could be waiting for its row at the commit, while it waits for
	 * that thread's.
	 * @param role the transaction's role after its earlier keys
	 * @return its role for the later keys
	 */
	Role make(Role role) {
		if (role == Role.BORROWER && this.plan.mayDefer()) {
			SharedClaim other = this.openClaims.get(this.key);
			this.loan = (other != null && other.isLendable()) ? loanOf(other) : null;
		}
		else if (!borrow(this::protectsReads)) {
			send(this::firstClaim);
		}
		this.firstLoan = this.loan;
		if (this.loan == null) {
			return role;
		}
		this.loan.checks().begin(!this.plan.repeatsClaim());
		return this.loan.isInner() ? role : Role.BORROWER;
	}

	private boolean protectsReads(Loan offered) {
		return isTokenCommitted() || offered.lender().hasTransactionOf(this.own) || offered.watch();
	}

	private boolean isTokenCommitted() {
		return this.tokens.contains(this.claimant.lease(), this.key.guard());
	}

	private OpenClaim firstClaim() {
		OpenClaim joined = (this.joint != null) ? this.joint.open(this) : null;
		if (joined != null) {
			return joined;
		}
		if (this.plan.lookup() == ClaimPlan.Lookup.WITH_CLAIM) {
			OpenClaim checked = this.guard.claimAndCheckCommits(this.key.resource(), this.key.token());
			if (checked != null) {
				this.lookedUp = true;
				return checked;
			}
		}
		return claim(this.plan.comparesSnapshot());
	}

	/** Claim again, before the next critical section of the transaction reads data. */
	void makeAgain() {
		if (isOwner()) {
			send(() -> repeating().openClaim(this.key.resource(), this.key.token(), true));
			if (this.own.tenure().isBroken()) {
				this.own.renewTenure();
				watchSavepoints();
			}
		}
	}

	private TransactionGuard repeating() {
		return isInDoubt() ? this.guard : this.guard.holding();
	}

	boolean isInDoubt() {
		return this.own.isInDoubt();
	}

	/** Called for a claim that is not the first statement of its transaction. */
	void watchSavepoints() {
		if (isOwner() && !isTokenCommitted()) {
			Savepoints.watch(this.own.tenure());
		}
	}

	boolean isOwner() {
		return this.owner;
	}

	/** Ensure right before the commit that a claim is in force until {@link #end}. */
	void secure() {
		if (!this.loanSecured && !(this.joint != null && this.joint.secure(this))) {
			runChecks();
			this.loanSecured = this.loan != null;
			commitsUnder().ifPresent((secured) -> secured.lender().serveCommit());
		}
	}

	/** Return the loan under which another transaction than its lender's commits. */
	private Optional<Loan> commitsUnder() {
		return Optional.ofNullable(this.loanSecured ? this.loan : null)
			.filter((secured) -> !secured.lender().hasTransactionOf(this.own));
	}

	boolean commitsUnderLoan() {
		return commitsUnder().isPresent();
	}

	/** Between {@link #secure} and {@link #end}, as {@link Loan#hasLasted}. */
	boolean hasLasted(BiFunction<OpenClaim, BooleanSupplier, ClaimStatus> witness) {
		return commitsUnder().map((secured) -> secured.hasLasted(witness)).orElse(true);
	}

	private void runChecks() {
		// 1. Repeat the claim, or secure the loan, or else claim now
		if (isOwner()) {
			// First, because a borrower's repetition may still find the connection lost
			close();
			if (needsRepetition()) {
				repeating().claim(this.key.resource(), this.key.token(), Admission.PLAIN);
			}
		}
		else if (!borrow((offered) -> offered.checks().secure())) {
			send(() -> claim(false));
			close();
		}
		// 2. Only now, so that a stale token gets its own exception
		if (this.firstLoan != null && this.firstLoan.wasInterrupted(this.firstLoan.equals(this.loan))) {
			throw interrupted();
		}
		if (this.loan != null && this.loan.lender().hasTransactionOf(this.own)) {
			return; // only another resource commits now
		}
		// 3. Record the commit, so that older holders find it after the owner's rollback.
		// Recording fails if a newer holder has left a record. Otherwise, look for one
		if (this.loan != null && this.loan.beginRecord()) {
			this.key.guard().recordCommit(this.key.resource(), this.key.token());
		}
		else if (this.plan.lookup() != ClaimPlan.Lookup.NEVER && !this.lookedUp) {
			this.key.guard().checkCommits(this.key.resource(), this.key.token());
		}
	}

	/** Return whether an owner that has closed its claim must send it again. */
	boolean needsRepetition() {
		// Borrowers may rely on this commit, which PostgreSQL would also report for an
		// aborted transaction
		return this.own.crossesThreads() ? this.plan.repeatsClaim() || !isTokenCommitted()
				: this.plan.repeatsClaim() && !this.own.claim().isUndisturbed();
	}

	private RuntimeException interrupted() {
		return new TransactionConflictException(
				("The transaction relied on another one under lock %s, whose claim was undone meanwhile, as by a "
						+ "rollback. An older holder may have changed the data that it has read")
					.formatted(LockRequest.describe(this.claimant.lease().key())),
				"Retry this transaction. To avoid this, acquire the lock in a method without a transaction", null);
	}

	/**
	 * Borrow the open claim of the key, or else put this one in its place.
	 * @param usable a further condition for the loan
	 * @return {@code false} if this claim has to be {@linkplain #send sent} now
	 */
	private boolean borrow(Predicate<Loan> usable) {
		SharedClaim other;
		while ((other = this.openClaims.putIfAbsent(this.key, this.own)) != null && !other.equals(this.own)) {
			if (other.isLendable()) {
				this.loan = (this.loan != null && this.loan.lender().equals(other)) ? this.loan : loanOf(other);
				if (usable.test(this.loan)) {
					return true;
				}
			}
			other.end();
		}
		this.loan = null;
		return false;
	}

	private Loan loanOf(SharedClaim other) {
		return other.hasTransactionOf(this.own) ? Loan.inSameTransaction(other, REPETITIONS)
				: Loan.of(other, this.claimant, REPETITIONS);
	}

	private OpenClaim claim(boolean comparesSnapshot) {
		return this.guard.openClaim(this.key.resource(), this.key.token(), comparesSnapshot);
	}

	/** Send a claim as its owner, and pass the guard's answer on to borrowers. */
	private void send(Supplier<OpenClaim> request) {
		this.owner = true;
		try {
			long sent = System.nanoTime();
			OpenClaim claim = request.get();
			this.tokens.claimed(this.claimant.lease(), this.key.guard(), sent);
			this.own.accept(claim);
		}
		catch (StaleFencingTokenException ex) {
			this.own.refuse(ex);
			throw ex;
		}
		catch (Throwable ex) {
			this.own.tenure().end(false);
			this.own.end();
			throw ex;
		}
	}

	/** Return whether transactions of several threads may wait for each other here. */
	boolean crossesThreads() {
		return (this.loan != null) ? !this.loan.isInner() : this.own.crossesThreads();
	}

	/** Wait for the commits of other threads under this claim, and allow no further. */
	void close() {
		this.own.close();
	}

	/** Return whether a borrower has committed, and has only its record. */
	boolean hasInnerCommit() {
		return this.own.innerCommit().exists();
	}

	/** Return whether the transaction, like its rivals, could miss such a record. */
	boolean keepsSnapshot() {
		return this.own.claim().keepsSnapshot();
	}

	/**
	 * Claim again after a rollback, if the token must not be forgotten.
	 * @param continues whether the critical section goes on after the transaction
	 */
	void restore(boolean continues) {
		// Only a change of the row shows a borrower's commit to a caller with an older
		// snapshot. After a loss, the claim would only wait for the successor
		boolean lent = this.own.hasServedCommit() && isValid();
		if (isOwner() && !this.own.wasRefused() && (hasInnerCommit() || lent || continues)) {
			this.guard.claimAfterRollback(this.key.resource(), this.key.token());
			this.tokens.add(this.claimant.lease(), this.key.guard());
		}
	}

	/**
	 * Return whether a commit may have been a rollback. PostgreSQL does not tell that for
	 * an aborted transaction, and only a repetition would have found out.
	 */
	boolean mayHaveRolledBack() {
		return isOwner() && !this.plan.repeatsClaim() && isInDoubt();
	}

	/** Called when the transaction has ended, or gives the claim up. */
	void end(boolean committed) {
		if (committed && isOwner() && !this.own.wasRefused() && !mayHaveRolledBack()) {
			this.tokens.add(this.claimant.lease(), this.key.guard());
		}
		this.own.tenure().end(committed);
		this.own.end();
		// A transaction that fails at another guard goes on, and has not closed this
		// claim
		close();
		if (this.loan != null) {
			this.loan.end(committed);
		}
	}

	/** What a transaction is for its next key: it begins as an owner. */
	enum Role {

		OWNER, BORROWER

	}

}
