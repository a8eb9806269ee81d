package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.lockspring.internal.RequestCommits;

import org.springframework.core.InfrastructureProxy;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * The one place that sees the application's statements. Each of its connections is a
 * {@link FencedConnection}, because a lock may be taken while the connection is in use.
 *
 * @see FencedBean
 */
public final class FencedDataSource extends DelegatingDataSource implements InfrastructureProxy {

	private final Supplier<ConnectionRules> rules;

	private final boolean requested;

	/**
	 * Create a wrapper. Does not connect.
	 * @param requested whether a property asks for the wrapper
	 * @param rules is only asked under a lock
	 */
	public FencedDataSource(DataSource target, boolean requested, Supplier<ConnectionRules> rules) {
		super(target);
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
		return FencedConnection.wrap(connection, this.rules);
	}

}
