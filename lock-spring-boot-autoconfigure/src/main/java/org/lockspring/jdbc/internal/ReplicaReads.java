package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.internal.Memo;
import org.lockspring.internal.PrivateMember;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.sql.LockTables;
import org.lockspring.transaction.internal.OwnCallback;
import org.lockspring.transaction.internal.TransactionReports;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Keeps the read-only transactions under a CORRECTNESS lock off read replicas, which may
 * lack the commit of the last holder. If that is not possible, it reports them before
 * their result is used.
 */
public final class ReplicaReads implements TransactionExecutionListener, AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(ReplicaReads.class);

	private final Reporter reporter;

	private final ReplicaServers servers;

	public ReplicaReads(BeanFactory beanFactory, Reporter reporter) {
		this.reporter = reporter;
		this.servers = new ReplicaServers(Memo.of(() -> beanFactory.getBean(LockTables.class)));
	}

	@Override
	public void afterBegin(TransactionExecution transaction, @Nullable Throwable beginFailure) {
		if (beginFailure == null) {
			reading(transaction).filter(Reading::canUsePrimary).ifPresent(Reading::usePrimary);
		}
	}

	/**
	 * At the beginning, a query could connect before the application has chosen its
	 * tenant.
	 */
	@Override
	public void beforeCommit(TransactionExecution transaction) {
		reading(transaction).ifPresent((reading) -> check(reading.lease(),
				() -> reading.isRoutedToReplica() || this.servers.isReplica(reading.holder().getConnection())));
	}

	/** Check the connection of an auto-commit statement. */
	public void check(LockLease lease, Connection connection) {
		if (!isIntended(lease)) {
			check(lease, () -> this.servers.isReplica(connection));
		}
	}

	private void check(LockLease lease, Callable<Boolean> onReplica) {
		try {
			if (!onReplica.call()) {
				return;
			}
		}
		catch (Exception ex) {
			// The transaction may have failed, or never have needed a database
			logger.debug("It is not known whether a transaction has read from a replica", ex);
			return;
		}
		this.reporter.report(TransactionReports.of(Risk.REPLICA_READ, true, lease,
				"it reads from a replica, which may lack the commit of the last holder, so work can be done twice",
				"Read from the primary database: make the locked method @Transactional, and let this read join it"));
	}

	private boolean isIntended(LockLease lease) {
		return this.reporter.isIntended(Risk.REPLICA_READ, TransactionReports.names(lease));
	}

	private Optional<Reading> reading(TransactionExecution transaction) {
		if (!transaction.isReadOnly() || !transaction.isNewTransaction()
				|| !(transaction instanceof DefaultTransactionStatus status)
				|| !(status.getTransaction() instanceof JdbcTransactionObjectSupport jdbc)
				|| !jdbc.hasConnectionHolder()) {
			return Optional.empty();
		}
		ConnectionHolder holder = jdbc.getConnectionHolder();
		return CurrentLock.leases()
			.stream()
			.filter((lease) -> lease.mode() == LockMode.CORRECTNESS && !isIntended(lease))
			.findFirst()
			.map((lease) -> new Reading(lease, holder, lazyProxyOf(holder),
					status.isNewSynchronization() && status.getSuspendedResources() == null));
	}

	static @Nullable LazyConnectionDataSourceProxy lazyProxyOf(ConnectionHolder holder) {
		for (Map.Entry<Object, Object> bound : TransactionSynchronizationManager.getResourceMap().entrySet()) {
			Object dataSource = holder.equals(bound.getValue()) ? bound.getKey() : null;
			while (dataSource instanceof DelegatingDataSource wrapper) {
				if (wrapper instanceof LazyConnectionDataSourceProxy lazy) {
					return lazy;
				}
				dataSource = wrapper.getTargetDataSource();
			}
		}
		return null;
	}

	/**
	 * A read-only transaction under a lock.
	 *
	 * @param lazy without it, the data source connects before it knows that the
	 * transaction is read-only
	 * @param outermost whether it suspends no other one
	 */
	private record Reading(LockLease lease, ConnectionHolder holder, @Nullable LazyConnectionDataSourceProxy lazy,
			boolean outermost) {

		private boolean hasReadOnlyDataSource() {
			return this.lazy != null
					&& PrivateMember.READ_ONLY_DATA_SOURCE.get(this.lazy).orElse(null) instanceof DataSource replica
					&& !replica.equals(this.lazy.getTargetDataSource());
		}

		/**
		 * A second connection for each holder could exhaust the pool, and a router may
		 * not know its tenant yet.
		 */
		boolean canUsePrimary() {
			return this.outermost && this.lazy != null && !Routing.isPossible(this.lazy) && hasReadOnlyDataSource();
		}

		void usePrimary() {
			try {
				Connection proxy = this.holder.getConnection();
				proxy.setReadOnly(false);
				// The replica would have refused a write, and no claim fences it
				Connection target = DataSourceUtils.getTargetConnection(proxy);
				if (!target.isReadOnly()) {
					target.setReadOnly(true);
					TransactionSynchronizationManager.registerSynchronization(new ReadOnlyReset(target));
				}
			}
			catch (SQLException | RuntimeException ex) {
				// An exception from a listener would leave the transaction open on the
				// thread
				logger.debug("A read-only transaction cannot be moved to the primary database", ex);
			}
		}

		boolean isRoutedToReplica() throws SQLException {
			DataSource dataSource = this.lazy;
			if (dataSource == null || canUsePrimary()) {
				return false;
			}
			if (hasReadOnlyDataSource()) {
				return true;
			}
			DataSource primary = Routing.forWriting(() -> Routing.innermost(dataSource));
			// A load balancer chooses another target for each write too
			return primary.equals(Routing.forWriting(() -> Routing.innermost(dataSource)))
					&& !primary.equals(Routing.innermost(dataSource));
		}

	}

	/** A proxy with a read-only data source ignores Spring's own reset. */
	private record ReadOnlyReset(Connection connection) implements OwnCallback, PriorityOrdered {

		@Override
		public int getOrder() {
			// Before a callback begins the next transaction, in which the driver would
			// refuse
			return HIGHEST_PRECEDENCE;
		}

		@Override
		public void afterCommit() {
			DataSourceUtils.resetConnectionAfterTransaction(this.connection, null, true);
		}

		@Override
		public void afterCompletion(int status) {
			if (status != STATUS_COMMITTED) {
				afterCommit();
			}
		}

	}

}
