package org.lockspring.jdbc.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.transaction.internal.Snapshots;

import org.springframework.jdbc.datasource.ConnectionProxy;

/**
 * A connection of a {@link FencedDataSource}. It passes each call on, and tells its
 * {@link ObservedTransaction} about those that matter.
 */
public final class FencedConnection implements InvocationHandler {

	private final Connection target;

	private final FencedDataSource dataSource;

	private final ObservedTransaction transaction;

	private FencedConnection(Connection target, FencedDataSource dataSource) {
		this.target = target;
		this.dataSource = dataSource;
		this.transaction = new ObservedTransaction(target, dataSource);
	}

	static Connection wrap(Connection target, FencedDataSource dataSource) {
		return (Connection) proxy(ConnectionProxy.class, new FencedConnection(target, dataSource));
	}

	private static Object proxy(Class<?> type, InvocationHandler handler) {
		return Proxy.newProxyInstance(FencedConnection.class.getClassLoader(), new Class<?>[] { type }, handler);
	}

	/** Return the pool's own connection for a wrapped one; anything else unchanged. */
	public static @Nullable Object targetOf(@Nullable Object argument) {
		return (argument instanceof ConnectionProxy && Proxy.isProxyClass(argument.getClass())
				&& Proxy.getInvocationHandler(argument) instanceof FencedConnection fenced) ? fenced.target : argument;
	}

	/**
	 * Return the connection beneath all these wrappers, so that they do not take a call
	 * of the library for one of the application.
	 */
	static Connection beneath(Connection connection) throws SQLException {
		return connection.isWrapperFor(FencedConnection.class)
				? beneath(connection.unwrap(FencedConnection.class).target) : connection;
	}

	/** Commit writes for which the library has just claimed. */
	static void commitClaimed(Connection connection) throws SQLException {
		if (connection.isWrapperFor(FencedConnection.class)) {
			connection.unwrap(FencedConnection.class).transaction.forgetWrites();
		}
		connection.commit();
	}

	/** Return whether one connection is the other, or wraps it. */
	public static boolean isSame(Connection first, Connection second) throws SQLException {
		return beneath(first).equals(beneath(second));
	}

	@Override
	@SuppressWarnings("ReferenceEquality") // Spring and Hibernate find it by identity
	public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
		Object first = (args != null) ? args[0] : null;
		return switch (method.getName()) {
			case "createStatement", "prepareStatement", "prepareCall" -> {
				Statement statement = (Statement) Objects.requireNonNull(call(this.target, method, args));
				this.dataSource.connected(this.target);
				yield proxy(method.getReturnType(), new FencedStatement(statement, (Connection) proxy,
						(first instanceof String sql) ? sql : "", this.transaction));
			}
			case "commit" -> this.transaction.end(true, () -> call(this.target, method, args));
			case "rollback" -> (args == null) ? this.transaction.end(false, () -> call(this.target, method, args))
					: call(this.target, method, args);
			case "setAutoCommit" ->
				this.transaction.setAutoCommit(Boolean.TRUE.equals(first), () -> call(this.target, method, args));
			case "close" -> {
				this.transaction.closing();
				yield call(this.target, method, args);
			}
			case "isWrapperFor" -> (own(first) != null) ? (Object) true : call(this.target, method, args);
			case "unwrap" -> {
				Object own = own(first);
				if (own == null) {
					this.transaction.snapshot().loseSight();
				}
				yield (own != null) ? own : call(this.target, method, args);
			}
			case "getTargetConnection" -> {
				this.transaction.snapshot().loseSight();
				yield this.target;
			}
			case "equals" -> proxy == first;
			default -> call(this.target, method, args);
		};
	}

	private @Nullable Object own(@Nullable Object type) {
		return Snapshots.class.equals(type) ? this.transaction.snapshot()
				: FencedConnection.class.equals(type) ? this : null;
	}

	/** Spring's helpers check the method again for each call. */
	static @Nullable Object call(Object target, Method method, Object @Nullable [] args) throws Throwable {
		try {
			return method.invoke(target, args);
		}
		catch (InvocationTargetException ex) {
			throw ex.getTargetException();
		}
	}

}
