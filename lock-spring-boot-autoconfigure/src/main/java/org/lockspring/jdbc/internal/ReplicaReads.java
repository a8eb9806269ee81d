package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.core.internal.hook.DataLocks;
import org.lockspring.internal.Memo;
import org.lockspring.internal.PrivateMember;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.sql.LockTables;
import org.lockspring.transaction.internal.OwnCallback;
import org.lockspring.transaction.internal.TransactionReports;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.InfrastructureProxy;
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
 * Keeps the read-only transactions under a lock off read replicas, which may lack the
 * commit of the last holder. A read that cannot be moved is refused before its result is
 * used.
 */
public final class ReplicaReads implements TransactionExecutionListener, AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(ReplicaReads.class);

	private final Reporter reporter;

	private final ReplicaServers servers;

	private final UnaryOperator<DataSource> unwrap;

	/**
	 * Create the listener.
	 * @param unwrap removes the wrappers that are known not to choose a database
	 */
	public ReplicaReads(BeanFactory beanFactory, Reporter reporter, UnaryOperator<DataSource> unwrap) {
		this.unwrap = unwrap;
		this.reporter = reporter;
		this.servers = new ReplicaServers(Memo.of(() -> beanFactory.getBean(LockTables.class)));
	}

	@Override
	public void afterBegin(TransactionExecution transaction, @Nullable Throwable beginFailure) {
		if (beginFailure == null && transaction.isReadOnly()) {
			reading(transaction).ifPresent(Reading::usePrimary);
		}
	}

	/**
	 * At the beginning, a query could connect before the application has chosen its
	 * tenant.
	 */
	@Override
	public void beforeCommit(TransactionExecution transaction) {
		reading(transaction).filter(Reading::mayUseReplica)
			.ifPresent((reading) -> check(reading.lease(), () -> reading.staysOnReadOnlyDataSource()
					|| this.servers.isReplica(reading.holder().getConnection(), transaction.isReadOnly())));
	}

	/**
	 * Check the connection of a query that no transaction under the lock covers: one in
	 * auto-commit mode, or in a read-only transaction that is older than the lock.
	 * @param lease a lease of the thread. If it needs no fresh data, another one may
	 */
	public void check(LockLease lease, Connection connection) {
		Optional.of(lease)
			.filter(this::needsPrimary)
			.or(this::currentLease)
			.ifPresent((reader) -> check(reader, () -> isReplica(connection)));
	}

	/** Return whether a connection leads to a replica. */
	public boolean isReplica(Connection connection) throws SQLException {
		return this.servers.isReplica(connection, TransactionState.current().isReadOnly());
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
				"Read from the primary database: make the locked method @Transactional, acquire its lock outside of "
						+ "read-only transactions, and do not choose the replica by name"));
	}

	private Optional<LockLease> currentLease() {
		return CurrentLock.leases().stream().filter(this::needsPrimary).findFirst();
	}

	private boolean needsPrimary(LockLease lease) {
		return DataLocks.includes(lease)
				&& !this.reporter.isIntended(Risk.REPLICA_READ, TransactionReports.names(lease));
	}

	private Optional<Reading> reading(TransactionExecution transaction) {
		if (CurrentLock.leases().isEmpty() || !transaction.isNewTransaction()
				|| !(transaction instanceof DefaultTransactionStatus status)
				|| !(status.getTransaction() instanceof JdbcTransactionObjectSupport jdbc)
				|| !jdbc.hasConnectionHolder()) {
			return Optional.empty();
		}
		ConnectionHolder holder = jdbc.getConnectionHolder();
		return dataSourceOf(holder)
			.filter((dataSource) -> status.isReadOnly() || Routing.isRouter(Routing.withoutProxies(dataSource)))
			.flatMap((dataSource) -> currentLease()
				.map((lease) -> new Reading(lease, status, holder, dataSource, mayRoute(dataSource))));
	}

	private boolean mayRoute(DataSource dataSource) {
		return Routing.isPossible(this.unwrap.apply(Routing.withoutProxies(dataSource)));
	}

	static Optional<DataSource> dataSourceOf(ConnectionHolder holder) {
		for (Map.Entry<Object, Object> bound : TransactionSynchronizationManager.getResourceMap().entrySet()) {
			if (holder.equals(bound.getValue()) && bound.getKey() instanceof DataSource dataSource) {
				return Optional.of(dataSource);
			}
		}
		return Optional.empty();
	}

	/** Return the lazy proxy itself: a subclass that wraps it has none of its fields. */
	static Optional<LazyConnectionDataSourceProxy> lazyProxyOf(@Nullable Object dataSource) {
		if (dataSource instanceof InfrastructureProxy proxy) {
			return lazyProxyOf(proxy.getWrappedObject());
		}
		if (dataSource instanceof LazyConnectionDataSourceProxy lazy) {
			return Optional.of(lazy);
		}
		return (dataSource instanceof DelegatingDataSource wrapper) ? lazyProxyOf(wrapper.getTargetDataSource())
				: Optional.empty();
	}

	/** A transaction under a lock that is read-only, or has a router. */
	private record Reading(LockLease lease, DefaultTransactionStatus status, ConnectionHolder holder,
			DataSource dataSource, boolean mayRoute) {

		/** A replica would have refused the claim of a token. */
		boolean mayUseReplica() {
			return this.status.isReadOnly() || this.lease.mode() != LockMode.CORRECTNESS;
		}

		boolean staysOnReadOnlyDataSource() {
			return this.status.isReadOnly() && hasReadOnlyDataSource()
					&& (!this.status.isNewSynchronization() || this.mayRoute);
		}

		private boolean hasReadOnlyDataSource() {
			return lazyProxyOf(this.dataSource).filter(
					(lazy) -> PrivateMember.READ_ONLY_DATA_SOURCE.get(lazy).orElse(null) instanceof DataSource replica
							&& !replica.equals(lazy.getTargetDataSource()))
				.isPresent();
		}

		void usePrimary() {
			if (!this.status.isNewSynchronization()) {
				return;
			}
			if (this.mayRoute) {
				// A router may not know its tenant yet, so it is too early to connect.
				// Spring resets the flag with the transaction
				TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
			}
			else if (hasReadOnlyDataSource()) {
				connectToPrimary();
			}
		}

		private void connectToPrimary() {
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
