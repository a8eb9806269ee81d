package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockRequest;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.internal.ConnectionRules;
import org.lockspring.jdbc.internal.ConnectionWrapper;
import org.lockspring.jdbc.internal.DriverCall;
import org.lockspring.jdbc.internal.ForeignTransactions;
import org.lockspring.jdbc.internal.ReplicaReads;
import org.lockspring.transaction.internal.TransactionGuard;
import org.lockspring.transaction.internal.TransactionState;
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
	public @Nullable Object runFenced(Connection connection, boolean atomic, DriverCall statement) throws Throwable {
		// A database that keeps the first claim aborts its transaction after an error
		BooleanSupplier survivesError = () -> !atomic && this.guards.current()
			.stream()
			.filter(FencingGuard::joinsCurrentTransaction)
			.noneMatch(FencingGuard::keepsFirstClaim);
		try {
			return new StatementTransaction(this.dataSource, connection, this.fence::register).run(statement,
					survivesError);
		}
		catch (RuntimeException ex) {
			CurrentLock.leases().forEach((lease) -> noteRefusal(ManagedLease.of(lease)));
			throw ex;
		}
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
	public void claimBeforeCommit(Connection connection, List<ManagedLease> leases) {
		// In the order of all other transactions
		List<ManagedLease> sorted = leases.stream().sorted(Comparator.comparing(LockLease::name)).toList();
		sorted.forEach((lease) -> claim(connection, lease));
		sorted.forEach((lease) -> lease.committed(false));
	}

	private void claim(Connection connection, ManagedLease lease) {
		FencingGuard guard = findGuard(lease).orElse(null);
		if (guard == null) {
			report(ForeignTransactions.writesUnder(lease));
			return;
		}
		lease.useToken();
		try {
			// After a release, the claim alone shows whether another holder has followed
			if (lease.acquisition().isKnownLost()) {
				throw new LockLostException("Lock %s was lost before its writes were committed"
					.formatted(LockRequest.describe(lease.key())));
			}
			if (!this.fence.isCoveredByAnother(guard, lease, isBound(connection))) {
				((JdbcGuard) TransactionGuard.of(guard)).claimOn(connection, lease.name(),
						Objects.requireNonNull(lease.comparedToken()));
			}
		}
		catch (RuntimeException ex) {
			noteRefusal(lease);
			if (ex instanceof StaleFencingTokenException || TransactionState.current().status().isEmpty()) {
				lease.lose(ex);
			}
			throw ex;
		}
	}

	@Override
	public boolean isCoveredByOuter(ManagedLease lease) {
		return findGuard(lease).filter((guard) -> this.fence.isCoveredByOuter(guard, lease)).isPresent();
	}

	private Optional<FencingGuard> findGuard(ManagedLease lease) {
		return this.fence.guards(lease)
			.filter((guard) -> TransactionGuard.of(guard) instanceof JdbcGuard database
					&& database.guards(this.dataSource))
			.findFirst();
	}

	/** Return whether the connection is that of the thread's transaction. */
	private boolean isBound(Connection connection) {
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
	public void checkRead(LockLease lease, Connection connection) {
		this.replicas.check(lease, connection);
	}

	@Override
	public void report(Report report) {
		this.reporter.report(report);
	}

}
