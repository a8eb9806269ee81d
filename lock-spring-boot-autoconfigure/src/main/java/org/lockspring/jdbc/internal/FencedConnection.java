package org.lockspring.jdbc.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Statement;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.sql.internal.Snapshots;

import org.springframework.jdbc.datasource.ConnectionProxy;

/**
 * A connection of a {@link FencedDataSource}. It passes each call on, and tells its
 * {@link ObservedTransaction} about those that matter.
 */
public final class FencedConnection implements InvocationHandler, ConnectionWrapper {

	private final Connection target;

	/** Learns that the connection has reached its database. */
	private final Consumer<Connection> connected;

	private final ObservedTransaction transaction;

	private FencedConnection(Connection target, Supplier<ConnectionRules> rules, Consumer<Connection> connected) {
		this.target = target;
		this.connected = connected;
		this.transaction = new ObservedTransaction(target, rules);
	}

	static Connection wrap(Connection target, Supplier<ConnectionRules> rules, Consumer<Connection> connected) {
		return (Connection) proxy(ConnectionProxy.class, new FencedConnection(target, rules, connected));
	}

	private static Object proxy(Class<?> type, InvocationHandler handler) {
		return Proxy.newProxyInstance(FencedConnection.class.getClassLoader(), new Class<?>[] { type }, handler);
	}

	/** Return the pool's own connection for a wrapped one; anything else unchanged. */
	public static @Nullable Object targetOf(@Nullable Object argument) {
		return (argument instanceof ConnectionProxy && Proxy.isProxyClass(argument.getClass())
				&& Proxy.getInvocationHandler(argument) instanceof FencedConnection fenced) ? fenced.target : argument;
	}

	@Override
	public Connection target() {
		return this.target;
	}

	@Override
	public void forgetWrites() {
		this.transaction.forgetWrites();
	}

	@Override
	@SuppressWarnings("ReferenceEquality") // Spring and Hibernate find it by identity
	public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
		Object first = (args != null) ? args[0] : null;
		return switch (method.getName()) {
			case "createStatement", "prepareStatement", "prepareCall" -> {
				Statement statement = (Statement) Objects.requireNonNull(DriverCall.send(this.target, method, args));
				this.connected.accept(this.target);
				yield proxy(method.getReturnType(), new FencedStatement(statement, (Connection) proxy,
						(first instanceof String sql) ? sql : "", this.transaction));
			}
			case "commit" -> this.transaction.end(true, () -> DriverCall.send(this.target, method, args));
			case "rollback" ->
				(args == null) ? this.transaction.end(false, () -> DriverCall.send(this.target, method, args))
						: DriverCall.send(this.target, method, args);
			case "setAutoCommit" -> this.transaction.setAutoCommit(Boolean.TRUE.equals(first),
					() -> DriverCall.send(this.target, method, args));
			case "close" -> {
				this.transaction.closing();
				yield DriverCall.send(this.target, method, args);
			}
			case "isWrapperFor" -> (own(first) != null) ? (Object) true : DriverCall.send(this.target, method, args);
			case "unwrap" -> {
				Object own = own(first);
				if (own == null) {
					this.transaction.snapshot().loseSight();
				}
				yield (own != null) ? own : DriverCall.send(this.target, method, args);
			}
			case "getTargetConnection" -> {
				this.transaction.snapshot().loseSight();
				yield this.target;
			}
			case "equals" -> proxy == first;
			default -> DriverCall.send(this.target, method, args);
		};
	}

	private @Nullable Object own(@Nullable Object type) {
		return Snapshots.class.equals(type) ? this.transaction.snapshot()
				: ConnectionWrapper.class.equals(type) ? this : null;
	}

}
