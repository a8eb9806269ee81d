package org.lockspring.jdbc.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;

/** A statement of a {@link FencedConnection}, which knows the text of each execution. */
final class FencedStatement implements InvocationHandler {

	private final Statement target;

	private final Connection connection;

	private final String prepared;

	private final ObservedTransaction transaction;

	private final ConnectionHistory history;

	/** The kind of the texts in the batch. */
	private SqlKind batch = SqlKind.NEUTRAL;

	/** Whether the library sends it, or an outer wrapper has applied the rules. */
	private boolean exempt;

	FencedStatement(Statement target, Connection connection, String prepared, ObservedTransaction transaction,
			ConnectionHistory history) {
		this.target = target;
		this.connection = connection;
		this.prepared = prepared;
		this.transaction = transaction;
		this.history = history;
	}

	/**
	 * Exempt a statement from the rules. Other wrappers may lie around the fenced one.
	 */
	static void exempt(Statement statement) throws SQLException {
		if (statement.isWrapperFor(FencedStatement.class)) {
			FencedStatement fenced = statement.unwrap(FencedStatement.class);
			fenced.exempt = true;
			exempt(fenced.target);
		}
	}

	/** Note the error of a statement that the library has run beneath its wrapper. */
	static void failed(Statement statement) throws SQLException {
		if (statement.isWrapperFor(FencedStatement.class)) {
			statement.unwrap(FencedStatement.class).history.disturb();
		}
	}

	/** Unwrap a statement that this class has wrapped; return any other unchanged. */
	static Statement targetOf(Statement statement) {
		return (Proxy.isProxyClass(statement.getClass())
				&& Proxy.getInvocationHandler(statement) instanceof FencedStatement fenced) ? targetOf(fenced.target)
						: statement;
	}

	@Override
	public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
		try {
			Object result = pass(proxy, method, args);
			// The library keeps to its results, and reads them at once
			return (this.exempt && !this.history.isMarked()) ? result
					: ObservedResult.of(result, method, proxy, this.history);
		}
		catch (Throwable ex) {
			this.history.disturb();
			throw ex;
		}
	}

	@SuppressWarnings("ReferenceEquality") // Spring and Hibernate find it by identity
	private @Nullable Object pass(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
		Object first = (args != null) ? args[0] : null;
		switch (method.getName()) {
			case "execute", "executeQuery", "executeUpdate", "executeLargeUpdate" -> {
				return execute(sending((first instanceof String sql) ? sql : this.prepared), method, args);
			}
			case "executeBatch", "executeLargeBatch" -> {
				SqlKind kind = this.batch.followedBy(sending(this.prepared));
				this.batch = SqlKind.NEUTRAL;
				return execute(kind.followedBy(kind), method, args);
			}
			case "addBatch" -> {
				if (first instanceof String sql) {
					this.batch = this.batch.followedBy(SqlKind.of(sql, true));
					this.history.loseSight(); // it may run after any later mark
				}
			}
			case "clearBatch" -> this.batch = SqlKind.NEUTRAL;
			case "getConnection" -> {
				return this.connection;
			}
			case "isWrapperFor", "unwrap" -> {
				boolean unwraps = method.getName().equals("unwrap");
				if (FencedStatement.class.equals(first)) {
					return unwraps ? this : (Object) true;
				}
				if (unwraps) {
					this.history.loseSight();
					this.transaction.snapshot().loseSight();
				}
			}
			case "equals" -> {
				return proxy == first;
			}
			default -> {
			}
		}
		return DriverCall.send(this.target, method, args);
	}

	private SqlKind sending(String sql) throws SQLException {
		SqlKind kind = this.transaction.classify(sql);
		if (!this.exempt) {
			this.history.sending(sql, kind);
		}
		return kind;
	}

	private @Nullable Object execute(SqlKind kind, Method method, Object @Nullable [] args) throws Throwable {
		DriverCall call = () -> DriverCall.send(this.target, method, args);
		if (this.exempt) {
			return this.transaction.observe(kind, call);
		}
		if (!CurrentLock.leases().isEmpty()) {
			exempt(this.target); // a router and its pools are all wrapped
		}
		return this.transaction.execute(kind, this.target, call);
	}

}
