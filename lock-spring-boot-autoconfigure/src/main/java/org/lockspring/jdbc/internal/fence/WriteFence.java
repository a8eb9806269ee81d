package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.hook.DataLocks;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ClaimTimeout;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.jdbc.internal.ConnectionRules;
import org.lockspring.jdbc.internal.ConnectionWrapper;
import org.lockspring.jdbc.internal.DriverCall;
import org.lockspring.jdbc.internal.ForeignTransactions;
import org.lockspring.jdbc.internal.LostTransactions;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.jdbc.internal.ReplicaReads;
import org.lockspring.sql.internal.SqlEffect;
import org.lockspring.sql.internal.SqlKind;
import org.lockspring.transaction.internal.TransactionGuard;
import org.lockspring.transaction.internal.TransactionReports;
import org.lockspring.transaction.internal.TransactionState;
import org.lockspring.transaction.internal.fence.BorrowedCommits;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Fences the writes of one data source that no transaction manager commits.
 *
 * @param dataSource the bean, as guards and transaction managers have it
 */
public record WriteFence(DataSource dataSource, TransactionFence fence, FencingGuards guards, ReplicaReads replicas,
		Reporter reporter) implements ConnectionRules {

	@Override
	public boolean hasGuards() {
		return !this.guards.current().isEmpty();
	}

	@Override
	public boolean isGuarded() {
		return findGuard(this.guards.current().stream()).isPresent();
	}

	@Override
	public boolean canWrite(Connection connection) {
		if (isManaged(connection)) {
			return OpenTransaction.canWrite(this.dataSource);
		}
		try {
			return !connection.isReadOnly() && !this.replicas.isReplica(connection);
		}
		catch (SQLException ex) {
			LostTransactions.failed(connection, ex);
			throw new UncategorizedSQLException("Ask whether the connection can write", null, ex);
		}
	}

	@Override
	public @Nullable Object runFenced(Connection connection, SqlKind kind, DriverCall statement) throws Throwable {
		List<ManagedLease> leases = CurrentLock.leases().stream().map(ManagedLease::of).toList();
		PartialWork partial = new PartialWork(connection, kind, this::survives);
		try {
			return new StatementTransaction(this.dataSource, connection, this.fence::register).run(() -> {
				// If it commits the claim, the repetition is too late to undo anything
				if (kind.has(SqlEffect.MAY_COMMIT)) {
					leases.forEach((lease) -> lease.committed(false));
				}
				partial.begin();
				return statement.run();
			}, partial::survives);
		}
		catch (SQLException ex) {
			throw UnfenceableSql.explainStatement(ex, leases);
		}
		catch (RuntimeException ex) {
			leases.forEach(WriteFence::noteRefusal);
			throw UnfenceableSql.explainClaim(ex, leases);
		}
	}

	private boolean survives(SQLException error) {
		return findGuard(this.guards.current().stream())
			.map((guard) -> ((JdbcGuard) TransactionGuard.of(guard)).survives(error))
			.orElse(true);
	}

	/**
	 * Spring only logs the exception of an after-commit listener. The caller has to learn
	 * of it from the lease, whose work is no longer one fenced transaction.
	 */
	private static void noteRefusal(ManagedLease lease) {
		if (lease.commits() > 0) {
			lease.committed(false);
		}
	}

	@Override
	public List<ManagedLease> claimBeforeCommit(Connection connection, List<ManagedLease> leases) {
		// In the order of all other transactions
		List<ManagedLease> sorted = leases.stream().sorted(Comparator.comparing(LockLease::name)).toList();
		List<ManagedLease> covered = new ArrayList<>(0);
		for (ManagedLease lease : sorted) {
			if (claimOrBorrow(connection, lease)) {
				covered.add(lease);
			}
		}
		sorted.forEach((lease) -> lease.committed(false));
		return covered;
	}

	/** Return whether the claim of another transaction covers the commit. */
	private boolean claimOrBorrow(Connection connection, ManagedLease lease) {
		FencingGuard guard = findGuard(lease).orElse(null);
		if (guard == null) {
			report(ForeignTransactions.writesUnder(lease));
			return false;
		}
		lease.useToken();
		try {
			// After a release, the claim alone shows whether another holder has followed
			if (lease.acquisition().isKnownLost()) {
				throw new LockLostException("Lock %s was lost before its writes were committed"
					.formatted(LockRequest.describe(lease.key())));
			}
			BorrowedCommits commits = this.fence.commitsByHand(guard, lease);
			boolean current = isBound(connection);
			if (commits.isCoveredByAnother(current)) {
				return true;
			}
			((JdbcGuard) commits.guard(current)).claimOn(connection, lease.name(),
					Objects.requireNonNull(lease.comparedToken()));
			return false;
		}
		catch (RuntimeException ex) {
			noteRefusal(lease);
			ClaimTimeout.count(ex, lease);
			if (ex instanceof StaleFencingTokenException || TransactionState.current().status().isEmpty()) {
				lease.lose(ex);
			}
			throw UnfenceableSql.explainClaim(ex, List.of(lease));
		}
	}

	@Override
	public boolean isCoveredByOuter(ManagedLease lease) {
		return findGuard(lease).filter((guard) -> this.fence.commitsByHand(guard, lease).isCoveredByOuter())
			.isPresent();
	}

	@Override
	public void checkCovered(Connection connection, ManagedLease lease) {
		findGuard(lease).ifPresent((guard) -> this.fence.commitsByHand(guard, lease)
			.checkBeforeCommit((claim, confirmed) -> ((JdbcOpenClaim) claim).statusOn(connection, confirmed)));
	}

	@Override
	public void confirmCovered(Connection committed, ManagedLease lease) {
		findGuard(lease).ifPresent((guard) -> this.fence.commitsByHand(guard, lease)
			.checkAfterCommit((claim, confirmed) -> ((JdbcOpenClaim) claim).statusAfterCommit(committed, confirmed)));
	}

	private Optional<FencingGuard> findGuard(ManagedLease lease) {
		return findGuard(this.fence.guards(lease));
	}

	private Optional<FencingGuard> findGuard(Stream<FencingGuard> candidates) {
		return candidates.filter(
				(guard) -> TransactionGuard.of(guard) instanceof JdbcGuard database && database.guards(this.dataSource))
			.findFirst();
	}

	@Override
	public boolean isManaged(Connection connection) {
		return TransactionState.current().isOpen() && OpenTransaction.isCurrent(this.dataSource) && isBound(connection);
	}

	@Override
	public boolean isBound(Connection connection) {
		try {
			return TransactionSynchronizationManager.getResource(this.dataSource) instanceof ConnectionHolder bound
					&& bound.getConnectionHandle() != null
					&& ConnectionWrapper.beneath(bound.getConnection()).equals(ConnectionWrapper.beneath(connection));
		}
		catch (SQLException ex) {
			throw new UncategorizedSQLException("Inspect the open transaction", null, ex);
		}
	}

	@Override
	public void checkWrite(List<LockLease> leases, Connection connection) {
		Object holder = TransactionSynchronizationManager.getResource(this.dataSource);
		TransactionState state = TransactionState.current();
		for (LockLease lease : leases) {
			if (holder != null && state.commitsAfter(lease, holder) && DataLocks.includes(lease)
					&& isBound(connection)) {
				report(TransactionReports.of(Risk.UNGUARDED_TRANSACTION, true, lease,
						"it has joinTransaction = false, but writes in its caller's transaction, which belongs to another manager and commits after the release",
						"Write there in a REQUIRES_NEW transaction of that manager, or remove joinTransaction = false"));
			}
		}
	}

	@Override
	public void checkRead(LockLease lease, Connection connection) {
		this.replicas.check(lease, connection);
	}

	@Override
	public void report(Report report) {
		this.reporter.report(report);
	}

}
