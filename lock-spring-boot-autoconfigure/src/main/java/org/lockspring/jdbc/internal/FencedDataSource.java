package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.lockspring.CurrentLock;
import org.lockspring.internal.RequestCommits;

import org.springframework.core.InfrastructureProxy;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The one place that sees the application's statements. It hands out a
 * {@link FencedConnection} under a lock, and where a later lock needs one: for the
 * snapshots of MySQL and MariaDB, and for a connection that Spring keeps for the thread.
 *
 * @see FencedBean
 */
public final class FencedDataSource extends DelegatingDataSource implements InfrastructureProxy {

	private final Supplier<ConnectionRules> rules;

	private final boolean routes;

	private final boolean requested;

	private volatile Product product = Product.UNKNOWN;

	/**
	 * Create a wrapper. Does not connect.
	 * @param routes whether the connections may lead to different databases
	 * @param requested whether a property asks for the wrapper
	 * @param rules is only asked under a lock
	 */
	public FencedDataSource(DataSource target, boolean routes, boolean requested, Supplier<ConnectionRules> rules) {
		super(target);
		this.routes = routes;
		this.requested = requested;
		this.rules = rules;
	}

	boolean isRequested() {
		return this.requested;
	}

	@Override
	public DataSource getWrappedObject() {
		return obtainTargetDataSource();
	}

	@Override
	public Connection getConnection() throws SQLException {
		return wrap(super.getConnection());
	}

	@Override
	public Connection getConnection(String username, String password) throws SQLException {
		return wrap(super.getConnection(username, password));
	}

	/** Return a connection of the target as the application gets it. */
	public Connection wrap(Connection connection) {
		RequestCommits.borrowed();
		// A transaction manager takes its connection before synchronization is active
		boolean kept = TransactionSynchronizationManager.isSynchronizationActive();
		// A lazy proxy would connect to answer, so its first statement asks
		boolean observed = kept || !CurrentLock.leases().isEmpty()
				|| ((connection instanceof ConnectionProxy) ? this.product != Product.OTHER : learn(connection));
		return observed ? FencedConnection.wrap(connection, this.rules, this::connected) : connection;
	}

	/** Note that a connection has reached its database. */
	private void connected(Connection connection) {
		if (!this.routes) {
			learn(connection);
		}
	}

	/** Return whether a connection has to be observed without a lock. */
	private boolean learn(Connection connection) {
		if (this.product == Product.UNKNOWN) {
			try {
				this.product = ObservedSnapshot.isInnoDb(connection) ? Product.INNODB
						: this.routes ? this.product : Product.OTHER;
			}
			catch (SQLException | RuntimeException ex) {
				return false; // the application will get that error itself
			}
		}
		return this.product == Product.INNODB;
	}

	private enum Product {

		UNKNOWN, INNODB, OTHER

	}

}
