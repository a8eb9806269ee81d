package org.lockspring.jdbc.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.sql.internal.Snapshots;

/**
 * A connection of a {@link FencedDataSource}. It passes each call on, and tells its
 * {@link ObservedTransaction} about those that matter.
 */
public final class FencedConnection implements InvocationHandler, ConnectionWrapper {

	private final Connection target;

	/** Belongs to the data source, and tells its connections from those of others. */
	private final Supplier<ConnectionRules> rules;

	private final ObservedTransaction transaction;

	private final ConnectionHistory history;

	private FencedConnection(Connection target, Supplier<ConnectionRules> rules, ObservedTransaction transaction,
			ConnectionHistory history) {
		this.target = target;
		this.rules = rules;
		this.transaction = transaction;
		this.history = history;
	}

	static Connection wrap(Connection target, Supplier<ConnectionRules> rules) {
		return (Connection) DriverProxies.create(target, new FencedConnection(target, rules,
				new ObservedTransaction(target, rules), new ConnectionHistory(target)));
	}

	/**
	 * Return the connection beneath the wrapper with these rules, which may lie in those
	 * of routers; {@code null} if there is no such wrapper.
	 */
	static @Nullable Connection targetOf(@Nullable Object argument, Supplier<ConnectionRules> rules) {
		FencedConnection fenced = behind(argument);
		if (fenced == null) {
			return null;
		}
		return fenced.rules.equals(rules) ? fenced.target : targetOf(fenced.target, rules);
	}

	/** As {@link Connection#isReadOnly}, for which MySQL's driver asks the server. */
	public static boolean isReadOnly(Connection connection) throws SQLException {
		// A lazy proxy would connect to be unwrapped
		FencedConnection fenced = behind(connection);
		return (fenced != null) ? fenced.history.isReadOnly(connection) : connection.isReadOnly();
	}

	private static @Nullable FencedConnection behind(@Nullable Object proxy) {
		return (proxy instanceof Connection && Proxy.isProxyClass(proxy.getClass())
				&& Proxy.getInvocationHandler(proxy) instanceof FencedConnection fenced) ? fenced : null;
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
	public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
		if (DriverProxies.isVendors(method)) {
			loseSight();
			return DriverCall.send(this.target, method, args);
		}
		if (mayEndTransaction(method.getName())) {
			this.history.disturb();
		}
		try {
			return ObservedResult.of(pass(proxy, method, args), method, proxy, this.history);
		}
		catch (Throwable ex) {
			this.history.disturb();
			throw ex;
		}
	}

	/** A setter can move a driver to another server, and a validation hides its error. */
	private static boolean mayEndTransaction(String method) {
		return switch (method) {
			case "commit", "rollback", "close", "abort", "isValid", "beginRequest", "endRequest" -> true;
			default -> method.startsWith("set") && !method.equals("setSavepoint");
		};
	}

	@SuppressWarnings("ReferenceEquality") // a proxy may equal its target
	private @Nullable Object pass(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
		Object first = (args != null) ? args[0] : null;
		return switch (method.getName()) {
			case "createStatement", "prepareStatement", "prepareCall" -> {
				Statement statement = (Statement) Objects.requireNonNull(DriverCall.send(this.target, method, args));
				yield DriverProxies.create(statement, new FencedStatement(statement, (Connection) proxy,
						(first instanceof String sql) ? sql : "", this.transaction, this.history));
			}
			case "commit" -> this.transaction.end(true, () -> {
				this.history.committing();
				return DriverCall.send(this.target, method, args);
			});
			case "rollback" -> {
				this.history.setback();
				yield (args == null) ? this.transaction.end(false, () -> DriverCall.send(this.target, method, args))
						: DriverCall.send(this.target, method, args);
			}
			case "setAutoCommit" -> this.transaction.setAutoCommit(Boolean.TRUE.equals(first),
					() -> DriverCall.send(this.target, method, args));
			case "setReadOnly" -> {
				this.history.setReadOnly(Boolean.TRUE.equals(first));
				yield DriverCall.send(this.target, method, args);
			}
			case "isWrapperFor" -> (own(first) != null || hides(proxy, first)) ? (Object) true
					: DriverCall.send(this.target, method, args);
			case "unwrap" -> {
				Object own = own(first);
				if (own != null) {
					yield own;
				}
				loseSight();
				yield hides(proxy, first) ? this.target : DriverCall.send(this.target, method, args);
			}
			case "getTargetConnection" -> {
				// Spring closes the connection of a stream's statement, unless it equals
				// the one beneath all of Spring's proxies. So that one is a wrapper too
				Connection inner = (Connection) Objects.requireNonNull(DriverCall.send(this.target, method, args));
				yield (inner == this.target) ? proxy : DriverProxies.create(inner,
						new FencedConnection(inner, this.rules, this.transaction, this.history));
			}
			case "equals" -> {
				FencedConnection other = behind(first);
				yield other != null && this.transaction.equals(other.transaction);
			}
			case "hashCode" -> this.transaction.hashCode();
			default -> DriverCall.send(this.target, method, args);
		};
	}

	/** The connections of some pools cannot be unwrapped to their own class. */
	private boolean hides(Object proxy, @Nullable Object type) {
		return type instanceof Class<?> wanted && wanted.isInstance(this.target) && !wanted.isInstance(proxy);
	}

	private void loseSight() {
		this.history.loseSight();
		this.transaction.snapshot().loseSight();
	}

	private @Nullable Object own(@Nullable Object type) {
		return Snapshots.class.equals(type) ? this.transaction.snapshot() : ConnectionHistory.class.equals(type)
				? this.history : ConnectionWrapper.class.equals(type) ? this : null;
	}

}
