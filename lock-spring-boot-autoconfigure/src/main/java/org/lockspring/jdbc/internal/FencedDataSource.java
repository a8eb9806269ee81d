package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.RequestCommits;

import org.springframework.core.InfrastructureProxy;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SmartDataSource;

/**
 * The one place that sees the application's statements. Each of its connections is a
 * {@link FencedConnection}, because a lock may be taken while the connection is in use.
 *
 * @see FencedBean
 */
public final class FencedDataSource extends DelegatingDataSource implements InfrastructureProxy {

	private final Supplier<ConnectionRules> rules;

	private final boolean requested;

	/** The wrapper of a connection that the target hands out again and again. */
	private volatile @Nullable Connection kept;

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

	/**
	 * {@code DataSourceBuilder.derivedFrom} instantiates the class that it finds here.
	 */
	@Override
	public <T> T unwrap(Class<T> type) throws SQLException {
		return (type == DataSource.class) ? type.cast(getWrappedObject()) : super.unwrap(type);
	}

	/** Return a connection of the target as the application gets it. */
	@SuppressWarnings("ReferenceEquality") // only the same object has the same
											// transaction
	public Connection wrap(Connection connection) {
		RequestCommits.borrowed();
		Connection known = this.kept;
		if (known != null && targetOf(known) == connection) {
			return known;
		}
		Connection wrapper = FencedConnection.wrap(connection, this.rules);
		if (getWrappedObject() instanceof SmartDataSource smart && !smart.shouldClose(connection)) {
			this.kept = wrapper;
		}
		return wrapper;
	}

	/** Return the target's own connection for a wrapped one; anything else unchanged. */
	public @Nullable Object targetOf(@Nullable Object argument) {
		Connection own = FencedConnection.targetOf(argument, this.rules);
		return (own != null) ? own : argument;
	}

}
