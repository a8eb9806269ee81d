package org.lockspring.transaction;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.ManagedLease;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.FencingTokenRegressionException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Fences every transaction that runs under a lock with a fencing token. The application
 * needs no code for this.
 * <ol>
 * <li>When a lock has been acquired, its token is claimed at every guard. The claim
 * returns when everything that older holders could still write has been written. If the
 * lock was acquired inside an open transaction, the claim is part of it. If the critical
 * section is known to {@linkplain LockRequest#transaction() consist} of one transaction,
 * the next claim is enough.</li>
 * <li>When a transaction begins that can write, the token is claimed in it, before its
 * first statement. If a guard refuses the claim, the transaction cannot commit.</li>
 * <li>Before the transaction commits, the lease must still be valid, and the token is
 * claimed again if an error or a rollback to a savepoint may have undone the first
 * claim.</li>
 * </ol>
 * A transaction is not fenced if its manager has no synchronization, or if no guard
 * watches its data. Both cases are reported once. If a lease is bound to a thread while a
 * transaction is open there, it is fenced from the next transaction on.
 *
 * @since 0.1.0
 */
public final class TransactionFence implements LeaseParticipant, TransactionExecutionListener, AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(TransactionFence.class);

	private final Supplier<? extends List<FencingGuard>> guards;

	private final boolean claimOnAcquire;

	private final BooleanSupplier keepsData;

	/**
	 * The guards at which the first claim of a transaction was enough, by
	 * {@link LockRequest#transaction}.
	 */
	private final Map<String, List<FencingGuard>> sufficient = new ConcurrentHashMap<>();

	private final ConcurrentMap<Claim.Key, Claim> openClaims = new ConcurrentHashMap<>();

	private final Set<String> reported = ConcurrentHashMap.newKeySet();

	/**
	 * Create a fence that never leaves the first claim to the transaction.
	 * @param guards supplies the guards when the first lease with a token is acquired
	 * @param claimOnAcquire whether a lease claims as soon as it has been acquired
	 * @deprecated in favor of
	 * {@link #TransactionFence(Supplier, boolean, BooleanSupplier)}
	 */
	@Deprecated(since = "0.1.0")
	public TransactionFence(Supplier<? extends List<FencingGuard>> guards, boolean claimOnAcquire) {
		this(guards, claimOnAcquire, () -> true);
	}

	/**
	 * Create a fence.
	 * @param guards supplies the guards when the first lease with a token is acquired
	 * @param claimOnAcquire whether a lease claims as soon as it has been acquired.
	 * Otherwise, a late write of an older holder can change data that the critical
	 * section has read before its first transaction
	 * @param keepsData whether a lease claims as soon as it has been acquired, even if
	 * its critical section begins with a transaction: for example because the calling
	 * thread keeps data that another participant reads again
	 */
	public TransactionFence(Supplier<? extends List<FencingGuard>> guards, boolean claimOnAcquire,
			BooleanSupplier keepsData) {
		this.guards = guards;
		this.claimOnAcquire = claimOnAcquire;
		this.keepsData = keepsData;
	}

	/**
	 * {@inheritDoc}
	 * @throws StaleFencingTokenException if a guard has seen a newer token
	 */
	@Override
	public void acquired(ManagedLease lease) {
		if (lease.mode() != LockMode.CORRECTNESS) {
			return;
		}
		try {
			if (this.claimOnAcquire) {
				claimAhead(lease);
			}
			if (CurrentTransaction.isOpen() && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
				fence(lease, null);
			}
		}
		catch (StaleFencingTokenException ex) {
			StaleFencingTokenException refusal = explain(lease, ex);
			logger.warn("The new lock %s was refused: %s".formatted(LockRequest.describe(lease.key()),
					refusal.getMessage()));
			throw refusal;
		}
	}

	/**
	 * {@inheritDoc}
	 * <p>
	 * The transaction itself excludes other holders from its own database only.
	 */
	@Override
	public void locked(LockLease lease) {
		if (this.claimOnAcquire) {
			this.guards.get()
				.stream()
				.filter((guard) -> !guard.joinsCurrentTransaction())
				.forEach((guard) -> guard.claim(lease.name(), Objects.requireNonNull(lease.fencingToken())));
		}
	}

	/**
	 * Find out whether a later holder exists. If the store still confirms this one, the
	 * newer token was issued before, and the store has lost its counter.
	 */
	private static StaleFencingTokenException explain(ManagedLease lease, StaleFencingTokenException refusal) {
		if (refusal instanceof FencingTokenRegressionException || !lease.isConfirmed()) {
			return refusal;
		}
		FencingTokenRegressionException regression = new FencingTokenRegressionException(refusal.getResource(),
				refusal.getPresented(), refusal.getNewest(),
				"the store of the locks confirms that nobody has acquired the lock since, so it has lost its counter. "
						+ "lock.fencing.heal=true raises the counter. docs/fencing.md describes what to do with "
						+ "a store whose tokens cannot be raised");
		regression.addSuppressed(refusal);
		return regression;
	}

	/**
	 * Return the guards at which the claim at the beginning of the next transaction is
	 * enough, because nothing runs before it.
	 */
	private List<FencingGuard> claimedAtBegin(ManagedLease lease) {
		List<FencingGuard> found = this.sufficient.getOrDefault(lease.request().transaction(), List.of());
		return (found.isEmpty() || TransactionSynchronizationManager.isActualTransactionActive()
				|| this.keepsData.getAsBoolean()) ? List.of() : found;
	}

	/** Claim at the guards that do not join the current transaction, or the next one. */
	private void claimAhead(ManagedLease lease) {
		List<FencingGuard> later = claimedAtBegin(lease);
		boolean active = TransactionSynchronizationManager.isActualTransactionActive();
		// Otherwise, a guard would join a transaction that has ended
		TransactionSynchronizationManager.setActualTransactionActive(CurrentTransaction.isOpen());
		try {
			guards(lease).filter((guard) -> !later.contains(guard) && !guard.joinsCurrentTransaction())
				.forEach((guard) -> guard.claim(lease.name(), token(lease)));
		}
		finally {
			TransactionSynchronizationManager.setActualTransactionActive(active);
		}
	}

	/**
	 * {@inheritDoc}
	 * <p>
	 * A rollback to a savepoint may have undone the only claim. Without a new claim, an
	 * older holder could write what this one has read.
	 */
	@Override
	public void reentering(ManagedLease lease) {
		CurrentTransaction.callbacks(FencedLease.class)
			.filter((fenced) -> fenced.isClaimedInside(lease))
			.forEach(FencedLease::claimAgain);
	}

	@Override
	public void afterBegin(TransactionExecution transaction, @Nullable Throwable beginFailure) {
		if (beginFailure == null && transaction instanceof TransactionStatus && transaction.isNewTransaction()
				&& !transaction.isReadOnly()) {
			// Locks of different senders may have equal tokens
			Set<Map.Entry<String, FencingToken>> claimed = new HashSet<>();
			// All transactions claim in the same order, which prevents deadlocks
			CurrentLock.leases().stream().sorted(Comparator.comparing(LockLease::name)).forEach((lease) -> {
				if (lease instanceof ManagedLease managed && lease.mode() == LockMode.CORRECTNESS
						&& claimed.add(Map.entry(lease.name(), Objects.requireNonNull(managed.comparedToken())))) {
					fence(managed, transaction);
				}
			});
		}
	}

	/**
	 * Claim in the current transaction.
	 * @param transaction the transaction if it has just begun; {@code null} if the lock
	 * was acquired inside of it
	 */
	private void fence(ManagedLease lease, @Nullable TransactionExecution transaction) {
		String name = String.valueOf(TransactionSynchronizationManager.getCurrentTransactionName());
		String expected = lease.request().transaction();
		// The method may begin another transaction than its own, or none
		boolean whole = transaction != null && (expected.equals(name) || expected.startsWith(name + "("));
		FencedLease fenced = new FencedLease(lease, transaction, whole);
		boolean synchronizes = TransactionSynchronizationManager.isSynchronizationActive();
		try {
			List<FencingGuard> joining = synchronizes
					? guards(lease).filter(FencingGuard::joinsCurrentTransaction).toList() : List.of();
			if (whole && !this.sufficient.containsKey(expected)) {
				this.sufficient.put(expected, joining.stream().filter(FencingGuard::readsAfterClaim).toList());
			}
			for (FencingGuard guard : joining) {
				fenced.claim(
						new Claim(new Claim.Key(guard, lease.name(), token(lease), lease.claimant()), this.openClaims),
						transaction == null);
			}
			if (joining.isEmpty() && this.reported.add(name)) {
				logger
					.warn(("Transaction '%s' runs under lock %s, but no fencing guard watches its data: a holder that "
							+ "has stalled can still write there. Set lock.fencing.jdbc.data-source to its data source, "
							+ "or declare a FencingGuard for it")
						.formatted(name, LockRequest.describe(lease.key())));
			}
		}
		catch (RuntimeException ex) {
			if (transaction == null) {
				fenced.end();
				throw ex;
			}
			// An exception from here would leave the transaction open on the thread
			if (ex instanceof StaleFencingTokenException stale) {
				fenced.refuse(explain(lease, stale));
			}
			else {
				logger.warn("Transaction '%s' could not be fenced by lock %s and will not commit".formatted(name,
						LockRequest.describe(lease.key())), ex);
				fenced.refuse(ex);
			}
		}
		if (synchronizes) {
			TransactionSynchronizationManager.registerSynchronization(fenced);
		}
	}

	private Stream<FencingGuard> guards(ManagedLease lease) {
		return this.guards.get().stream().map((guard) -> lease.isSent() ? guard.forSenders() : guard);
	}

	/** Return the token for a claim, which counts as a use. */
	private static FencingToken token(ManagedLease lease) {
		return Objects.requireNonNull(lease.fencingToken());
	}

	@Override
	public void beforeCommit(TransactionExecution transaction) {
		if (transaction instanceof TransactionStatus && transaction.isNewTransaction()) {
			fencedIn(transaction).forEach(FencedLease::checkCommit);
			CurrentTransaction.markCompleting();
		}
	}

	@Override
	public void afterCommit(TransactionExecution transaction, @Nullable Throwable commitFailure) {
		end(transaction, (commitFailure == null) ? TransactionSynchronization.STATUS_COMMITTED
				: TransactionSynchronization.STATUS_UNKNOWN);
	}

	@Override
	public void afterRollback(TransactionExecution transaction, @Nullable Throwable rollbackFailure) {
		end(transaction, TransactionSynchronization.STATUS_ROLLED_BACK);
	}

	/**
	 * End the claims here, because the transactions of two managers can share one list of
	 * synchronizations, which are called only when the outer transaction ends.
	 */
	private static void end(TransactionExecution transaction, int status) {
		fencedIn(transaction).forEach((fenced) -> fenced.afterCompletion(status));
	}

	private static Stream<FencedLease> fencedIn(TransactionExecution transaction) {
		return CurrentTransaction.callbacks(FencedLease.class).filter((fenced) -> fenced.isIn(transaction));
	}

}
