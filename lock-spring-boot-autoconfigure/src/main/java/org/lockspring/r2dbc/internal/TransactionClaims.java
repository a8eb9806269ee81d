package org.lockspring.r2dbc.internal;

import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.R2dbcException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ClaimTimeout;
import org.lockspring.internal.ManagedLease;
import org.lockspring.sql.SqlError;
import org.lockspring.sql.SqlText;
import org.lockspring.sql.SqlTrait;
import org.lockspring.transaction.internal.EfficiencyLeases;
import org.lockspring.transaction.internal.fence.BorrowedCommits;
import org.lockspring.transaction.internal.fence.TransactionFence;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.transaction.UnexpectedRollbackException;

/**
 * The claims of one transaction. A row of {@code lock_fence} belongs to the first open
 * transaction of a chain that claims it. Inner transactions rely on that claim, which
 * they would otherwise wait for.
 */
public final class TransactionClaims {

	private static final Log logger = LogFactory.getLog(TransactionClaims.class);

	private final R2dbcClaims claims;

	private final TransactionConnection connection;

	private final boolean readOnly;

	private final TransactionPlan plan;

	private final @Nullable TransactionClaims outer;

	/**
	 * The leases that must be valid at the commit, each with its number of earlier
	 * commits.
	 */
	private final Map<LockLease, Long> leases = new ConcurrentHashMap<>();

	private final EfficiencyLeases unfenced = new EfficiencyLeases();

	/** The leases that claim on another connection. */
	private final Set<LockLease> beside = ConcurrentHashMap.newKeySet();

	/** The newest lease of each row that this transaction has locked. */
	private final Map<String, LockLease> rows = new ConcurrentHashMap<>();

	/** The rows whose token may not have been committed before this transaction. */
	private final Set<String> uncommitted = ConcurrentHashMap.newKeySet();

	/** The rows that were locked before each savepoint, innermost first. */
	private final Deque<Set<String>> savepoints = new ConcurrentLinkedDeque<>();

	/** The leases under which an inner transaction has committed. */
	private final Set<LockLease> committedInside = ConcurrentHashMap.newKeySet();

	/** The outer transaction on whose claim the commit relies, for each such lease. */
	private final Map<LockLease, TransactionClaims> lenders = new ConcurrentHashMap<>();

	private final AtomicBoolean restored = new AtomicBoolean();

	/** For the leases whose first claim is in this transaction. */
	private final Map<LockLease, Runnable> innerCommitReports = new ConcurrentHashMap<>();

	/** The error of a claim at which the database may have rolled back everything. */
	private volatile @Nullable R2dbcException rolledBackBy;

	TransactionClaims(R2dbcClaims claims, TransactionConnection connection, boolean readOnly, TransactionPlan plan,
			@Nullable TransactionClaims outer) {
		this.claims = claims;
		this.connection = connection;
		this.readOnly = readOnly;
		this.plan = plan;
		this.outer = outer;
	}

	/**
	 * Claim the tokens of the leases under which the transaction begins.
	 * @return fails with a {@link TimeoutException} if a claim is still running
	 */
	public Mono<Void> begin(List<LockLease> held) {
		held.forEach(this::reliesOn);
		held.stream().filter((lease) -> lease.mode() == LockMode.CORRECTNESS).forEach(this::add);
		if (this.readOnly || this.leases.isEmpty()) {
			return Mono.empty();
		}
		Mono<Void> begun = this.connection.run(() -> this.connection.stayInTransaction(session())
			.then(inOrder(this.leases.keySet(), (lease) -> reported(lease, claimFirst(lease))))
			.then(Mono.defer(() -> this.plan.learn(this::session))));
		// A statement cannot limit its own wait for the table, or for the network
		Mono<Void> limited = this.plan.unclaimedLock().isEmpty() ? begun
				: this.claims.limit(begun, this.leases.size())
					.doOnError(TimeoutException.class, (ex) -> held.stream()
						// The check would wait for a row that this transaction has locked
						// itself
						.filter((lease) -> lease.mode() == LockMode.CORRECTNESS && !this.rows.containsKey(lease.name()))
						.forEach((lease) -> this.claims.of(lease).timedOut(lease.name(), token(lease), ex)));
		// Behind the limit, because a claim that has exceeded it can still fail
		return limited.doOnError(this::countTimeout);
	}

	/** Count a timeout for the first lease that has not got its row. */
	private void countTimeout(Throwable failure) {
		this.leases.keySet()
			.stream()
			.filter((lease) -> !holds(lease))
			.min(Comparator.comparing(LockLease::name))
			.ifPresent((lease) -> ClaimTimeout.count(failure, lease));
	}

	/** Note a lease whose known loss prevents the commit, although it has no token. */
	void reliesOn(LockLease lease) {
		this.unfenced.add(lease);
	}

	private Mono<Void> claimFirst(LockLease lease) {
		Mono<Void> claim = this.plan.claimsFirst(lease) ? claimSole(lease) : claim(lease, Occasion.BEGINNING);
		return claim.onErrorMap(R2dbcException.class, (ex) -> switch (session().classify(ex)) {
			case BLOCKED -> this.claims.translate(lease.name(), ex);
			case CONFLICT -> new ReactiveConflictException(lease.name(), ex);
			default -> ex;
		});
	}

	private Mono<Void> claimSole(LockLease lease) {
		// The explanation asks the store, which must not block the event loop
		return claim(lease, Occasion.SOLE).onErrorResume(StaleFencingTokenException.class,
				(refusal) -> Mono.<Void>error(() -> TransactionFence.explain(ManagedLease.of(lease), refusal))
					.subscribeOn(Schedulers.boundedElastic()));
	}

	/** Throws if the database is not supported, so only a claim may ask. */
	private R2dbcSession session() {
		return this.claims.session(this.connection.get());
	}

	private FenceRow row(LockLease lease) {
		return this.claims.of(lease).row(this.connection.get(), lease.name(), token(lease));
	}

	/** Return whether a statement has failed because an earlier one has. */
	private boolean isAborted(Throwable failure) {
		return failure instanceof R2dbcException && session().classify(failure) == SqlError.ABORTED;
	}

	/** Report an inner commit under a lease that enters this transaction. */
	void onCommitBesideSnapshot(LockLease lease, Runnable report) {
		this.innerCommitReports.put(lease, report);
	}

	private void committedInside(LockLease lease) {
		Runnable report = this.innerCommitReports.get(lease);
		if (this.committedInside.add(lease) && report != null && this.rows.containsKey(lease.name())) {
			IsolationLevel level = this.connection.get().getTransactionIsolationLevel();
			if (IsolationLevel.REPEATABLE_READ.equals(level) || IsolationLevel.SERIALIZABLE.equals(level)) {
				// Logging must not block the event loop of the driver
				Schedulers.boundedElastic().schedule(report);
			}
		}
	}

	/** Return whether this transaction or an outer one has locked the row for a token. */
	boolean holds(LockLease lease) {
		LockLease claimed = owner(lease).rows.get(lease.name());
		return claimed != null && token(claimed).equals(token(lease));
	}

	/**
	 * Claim the token of a lease that enters the open transaction.
	 * @param claimOnAcquire whether to claim on another connection if the transaction
	 * cannot write
	 * @param claimedByJdbc whether a JDBC guard may just have changed the row, which a
	 * snapshot then cannot lock
	 */
	Mono<Void> enter(LockLease lease, boolean claimOnAcquire, boolean claimedByJdbc) {
		Mono<Void> ahead = claimOnAcquire ? this.claims.of(lease).claimAndCommit(lease.name(), token(lease))
				: Mono.empty();
		return this.connection.run(() -> {
			if (this.leases.containsKey(lease)) {
				return Mono.empty();
			}
			Mono<Void> claim = claim(lease, Occasion.ENTERING);
			if ((this.readOnly || claimedByJdbc) && !owner(lease).rows.containsKey(lease.name())) {
				Mono<Void> withoutSnapshot = this.readOnly ? ahead : unlessCommitted(lease, claim);
				claim = needsSecondConnection()
					.flatMap((snapshot) -> (snapshot && claimOnAcquire) ? this.claims.of(lease)
						.claimBeside(this.connection.get(), lease.name(), token(lease))
						.doOnSuccess((done) -> this.beside.add(lease)) : withoutSnapshot);
			}
			// The critical section may still begin a transaction of its own
			return (this.readOnly ? claim : watched(this.connection.stayInTransaction(session())).then(claim))
				.onErrorResume(this::isAborted, (ex) -> ahead)
				.onErrorMap((ex) -> ex instanceof R2dbcException && session().classify(ex) == SqlError.CONFLICT,
						(ex) -> new ReactiveConflictException(lease.name(), ex))
				.doOnError((ex) -> ClaimTimeout.count(ex, lease))
				.doOnSuccess((done) -> add(lease));
		});
	}

	/**
	 * Return whether the transaction may have a snapshot that its own claim cannot check.
	 */
	private Mono<Boolean> needsSecondConnection() {
		return (this.readOnly && session().has(SqlTrait.SNAPSHOT_AT_FIRST_READ)) ? Mono.just(true)
				: watched(session().hasRow(SqlText.HAS_SNAPSHOT));
	}

	/**
	 * Leave the claim to the commit if a JDBC guard has already shut out older holders.
	 * Its transactions under the lock would wait for the row. A sender may repeat its
	 * request, which must wait.
	 */
	private Mono<Void> unlessCommitted(LockLease lease, Mono<Void> claim) {
		return (ManagedLease.of(lease).isSent() || session().isChangedByQuery()) ? claim
				: watched(row(lease).isClaimed()).flatMap((claimed) -> claimed ? Mono.empty() : claim);
	}

	private void add(LockLease lease) {
		this.leases.putIfAbsent(lease, commits(lease));
	}

	/** Return whether any resource has accepted a write since the leases entered. */
	private boolean hasCommitted() {
		return !this.committedInside.isEmpty() || this.leases.entrySet()
			.stream()
			.anyMatch((entered) -> commits(entered.getKey()) > entered.getValue());
	}

	private static long commits(LockLease lease) {
		return ManagedLease.of(lease).commits();
	}

	private TransactionClaims owner(LockLease lease) {
		for (TransactionClaims each = this; each != null; each = each.outer) {
			if (each.rows.containsKey(lease.name())) {
				return each;
			}
		}
		return this;
	}

	private Mono<Void> claim(LockLease lease, Occasion occasion) {
		TransactionClaims owner = owner(lease);
		return equals(owner) ? claimHere(lease, occasion)
				: owner.connection.run(() -> owner.claimHere(lease, occasion))
					.onErrorResume(this::isAborted, (ex) -> claimHere(lease, Occasion.RESTORING)
						// An older holder may have committed since this transaction began
						.then((occasion == Occasion.REPEATING && owner.uncommitted.contains(lease.name()))
								? Mono.error(() -> ReactiveConflictException.undone(lease.name())) : Mono.empty()));
	}

	private Mono<Void> claimHere(LockLease lease, Occasion occasion) {
		if (occasion == Occasion.SOLE || occasion == Occasion.ENTERING || occasion == Occasion.RESTORING) {
			this.uncommitted.add(lease.name());
		}
		return watched(Mono.defer(() -> this.claims.of(lease)
			.noted(this.connection.get(), lease.name(), token(lease), row(lease).claim(occasion))))
			.doOnSuccess((done) -> this.rows.put(lease.name(), lease))
			// An error releases only the rows that were locked after the last savepoint
			.onErrorComplete((ex) -> isAborted(ex) && precedesSavepoint(lease) && holds(lease));
	}

	/** The chain may ignore the error of these statements, and go on to its commit. */
	private <T> Mono<T> watched(Mono<T> statements) {
		return statements.doOnError(R2dbcException.class, (ex) -> {
			if (session().mayHaveRolledBack(ex)) {
				this.rolledBackBy = ex;
			}
		});
	}

	private boolean precedesSavepoint(LockLease lease) {
		Set<String> locked = this.savepoints.peek();
		return locked != null && locked.contains(lease.name());
	}

	/** Check right before the commit that the transaction may commit. */
	public Mono<Void> check() {
		return this.readOnly ? Mono.empty() : Mono.defer(this::requireWhole)
			.doOnSuccess((whole) -> this.plan.committing(this::session))
			.then(inOrder(this.leases.keySet(), (lease) -> reported(lease, check(lease))))
			.doOnError(this::countTimeout)
			// The commit will fail, as it does without a lock
			.onErrorComplete(this::isAborted)
			.then(Mono.<Void>fromRunnable(this.unfenced::check))
			.onErrorMap(
					(ex) -> (ex instanceof LockLostException || ex instanceof StaleFencingTokenException)
							&& hasCommitted(),
					(ex) -> new LockOutcomeUnknownException(
							ex.getMessage() + ". Another write has committed under the lock. Check the data before you "
									+ "repeat the call, or do everything in one transaction",
							ex));
	}

	/** A chain that continues without its lock would commit only its later writes. */
	private Mono<Void> requireWhole() {
		R2dbcException cause = this.rolledBackBy;
		return (cause == null) ? Mono.empty()
				: Mono.error(new UnexpectedRollbackException("The database may have rolled back the first part of the "
						+ "transaction while it waited for a lock. Run the whole transaction again", cause));
	}

	private Mono<Void> check(LockLease lease) {
		if (!lease.isValid()) {
			return Mono.error(new LockLostException(
					"Lock %s was lost or closed before the transaction committed; it is rolled back"
						.formatted(LockRequest.describe(lease.key()))));
		}
		if (this.beside.contains(lease)) {
			return this.claims.of(lease).claimAndCommit(lease.name(), token(lease));
		}
		// One transaction may serve several tokens of a key, in their order
		LockLease claimed = owner(lease).rows.get(lease.name());
		if (lease.equals(claimed) && !this.plan.repeats(lease, session())) {
			return Mono.empty();
		}
		Mono<Void> claim = (claimed != null) ? claim(claimed, Occasion.REPEATING) : claim(lease, Occasion.FIRST);
		return claim.then(Mono.defer(() -> {
			TransactionClaims owner = owner(lease);
			if (equals(owner)) {
				return row(this.rows.getOrDefault(lease.name(), lease)).checkInnerCommits();
			}
			this.lenders.put(lease, owner);
			return owner.committedInside.contains(lease) ? Mono.empty()
					: this.claims.claimInner(this.connection.get(), lease.name(), token(lease));
		}));
	}

	/** The chain may ignore a refusal, and its caller must receive it. */
	private Mono<Void> reported(LockLease lease, Mono<Void> claim) {
		return claim.doOnError(StaleFencingTokenException.class, (refusal) -> {
			// After a commit, the caller must not hear that nothing was committed
			ManagedLease managed = ManagedLease.of(lease);
			if (managed.isSent() || !hasCommitted()) {
				managed.refuse(refusal);
			}
		})
			// Observers must not block the event loop of the driver
			.onErrorResume(ReactiveConflictException.class,
					(conflict) -> Mono.fromRunnable(ManagedLease.of(lease).acquisition()::conflicted)
						.subscribeOn(Schedulers.boundedElastic())
						.then(Mono.error(conflict)));
	}

	/** Note the commit, which a later loss of a lock does not undo. */
	void committed() {
		if (this.readOnly) {
			return;
		}
		this.unfenced.committed();
		for (TransactionClaims each = this.outer; each != null; each = each.outer) {
			this.leases.keySet().forEach(each::committedInside);
		}
		for (LockLease lease : this.leases.keySet()) {
			ManagedLease.of(lease).committed(false);
		}
	}

	/**
	 * Test the borrowed claims again. If one has ended before the commit, a successor may
	 * have read the old data.
	 */
	Mono<Void> checkAfterCommit() {
		return inOrder(this.lenders.keySet(),
				(lease) -> Objects.requireNonNull(this.lenders.get(lease))
					.repeatForBorrower(lease)
					.onErrorResume((ex) -> isConfirmed(lease).flatMap((confirmed) -> confirmed ? Mono.empty()
							: Mono.error(BorrowedCommits.unprotected(ManagedLease.of(lease))))));
	}

	/** Only a cancellation ends a lender first, and then nobody gets the result. */
	private Mono<Void> repeatForBorrower(LockLease lease) {
		return this.connection
			.runUnlessEnding(claimHere(this.rows.getOrDefault(lease.name(), lease), Occasion.REPEATING));
	}

	/** The store and the observers of a loss must not block the driver's event loop. */
	private static Mono<Boolean> isConfirmed(LockLease lease) {
		return Mono.fromSupplier(ManagedLease.of(lease)::isConfirmed)
			.subscribeOn(Schedulers.boundedElastic())
			.onErrorReturn(false);
	}

	/**
	 * Roll back, and restore the claims that inner commits relied on. Only a change of a
	 * lock's main row shows such a commit to an older snapshot.
	 */
	public Mono<Void> rollBack(Mono<Void> rollback) {
		// After a failed rollback, a commit on this connection could store the old work
		return rollback.onErrorResume((ex) -> restoreOnce((lease) -> Mono.error(ex)).then(Mono.error(ex)))
			.then(restoreOnce(this::restoreHere));
	}

	private Mono<Void> restoreOnce(Function<LockLease, Mono<Void>> here) {
		return Mono.defer(() -> this.restored.getAndSet(true) ? Mono.empty()
				: inOrder(this.committedInside,
						(lease) -> !this.rows.containsKey(lease.name()) ? Mono.empty()
								: here.apply(lease)
									.onErrorResume((ex) -> restoreElsewhere(lease, ex))
									.onErrorResume((ex) -> notRestored(lease, ex))));
	}

	private Mono<Void> restoreHere(LockLease lease) {
		Connection own = this.connection.get();
		return Mono.usingWhen(Mono.defer(() -> Mono.from(own.beginTransaction())).thenReturn(own),
				(begun) -> claimHere(lease, Occasion.RESTORING), Connection::commitTransaction,
				(begun, ex) -> begun.rollbackTransaction(), Connection::rollbackTransaction);
	}

	/** A holder that has lost its lock would only wait for its successor. */
	private Mono<Void> restoreElsewhere(LockLease lease, Throwable failure) {
		return isConfirmed(lease).flatMap((confirmed) -> confirmed
				? this.claims.of(lease).claimAndCommit(lease.name(), token(lease)) : Mono.error(failure));
	}

	public Mono<Void> savepointCreated() {
		Set<String> locked = Set.copyOf(this.rows.keySet());
		// The driver silently skips a savepoint in an aborted transaction
		return (locked.isEmpty() ? Mono.just(true) : session().isIntact())
			.doOnNext((created) -> this.savepoints
				.push(created ? locked : Objects.requireNonNullElse(this.savepoints.peek(), Set.of())))
			.then();
	}

	/**
	 * Roll back to a savepoint. After a cancellation, Spring ends the transaction
	 * concurrently, and a late statement would abort the claim that follows.
	 */
	public Mono<Void> rollBackToSavepoint(Mono<Void> rollback) {
		return this.connection.runUnlessEnding(rollback).then(Mono.defer(this::restoreClaims));
	}

	private Mono<Void> restoreClaims() {
		return inOrder(this.rows.values(),
				(lease) -> precedesSavepoint(lease) ? Mono.empty()
						: this.connection.runUnlessEnding(claimHere(lease, Occasion.RESTORING))
							.onErrorResume((ex) -> notRestored(lease, ex)));
	}

	public Mono<Void> releaseSavepoint(Mono<Void> release) {
		return this.connection.runUnlessEnding(release).doOnSuccess((done) -> this.savepoints.poll());
	}

	/** A rollback must not hide the exception that has caused it. */
	private Mono<Void> notRestored(LockLease lease, Throwable failure) {
		this.rows.remove(lease.name());
		if (!(failure instanceof StaleFencingTokenException) && !this.committedInside.isEmpty()) {
			logger.warn(
					"Lock %s could not be claimed again after a rollback".formatted(LockRequest.describe(lease.key())),
					failure);
		}
		return Mono.empty();
	}

	/** All transactions claim in the same order, which prevents deadlocks. */
	private static Mono<Void> inOrder(Collection<LockLease> leases, Function<LockLease, Mono<Void>> claim) {
		return Flux.fromIterable(leases)
			.sort(Comparator.comparing(LockLease::name).thenComparing(TransactionClaims::token))
			.concatMap(claim)
			.then();
	}

	private static FencingToken token(LockLease lease) {
		return Objects.requireNonNull(lease.fencingToken());
	}

}
