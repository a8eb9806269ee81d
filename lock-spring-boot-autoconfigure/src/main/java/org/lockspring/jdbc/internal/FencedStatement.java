package org.lockspring.jdbc.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.sql.internal.SqlKind;

/** A statement of a {@link FencedConnection}, which knows the text of each execution. */
final class FencedStatement implements InvocationHandler {

	private final Statement target;

	private final Connection connection;

	private final String prepared;

	private final ObservedTransaction transaction;

	private final ConnectionHistory history;

	/** The texts that were added to the batch. */
	private final List<String> batch = new ArrayList<>(0);

	private Sender sender = Sender.APPLICATION;

	FencedStatement(Statement target, Connection connection, String prepared, ObservedTransaction transaction,
			ConnectionHistory history) {
		this.target = target;
		this.connection = connection;
		this.prepared = prepared;
		this.transaction = transaction;
		this.history = history;
	}

	/**
	 * Exempt a statement of the library from the rules. Other wrappers may lie around it.
	 */
	static void exempt(Statement statement) throws SQLException {
		setSender(statement, Sender.LIBRARY);
	}

	private static void setSender(Statement statement, Sender sender) throws SQLException {
		if (statement.isWrapperFor(FencedStatement.class)) {
			FencedStatement fenced = statement.unwrap(FencedStatement.class);
			fenced.sender = sender;
			setSender(fenced.target, sender);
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
		if (DriverProxies.isVendors(method)) {
			loseSight();
			return DriverCall.send(this.target, method, args);
		}
		try {
			Object result = pass(proxy, method, args);
			// The library keeps to its results, and reads them at once
			return (this.sender != Sender.APPLICATION && !this.history.isMarked()) ? result
					: ObservedResult.of(result, method, proxy, this.history);
		}
		catch (Throwable ex) {
			this.history.disturb();
			// The library prevents the commit if its own error has ended the transaction
			if (this.sender != Sender.LIBRARY) {
				this.history.setback();
			}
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
				SqlKind kind = SqlKind.EMPTY.and(sending(this.prepared));
				for (String sql : this.batch) {
					kind = kind.and(sending(sql));
				}
				this.batch.clear();
				return execute(kind, method, args);
			}
			case "addBatch" -> {
				Object added = DriverCall.send(this.target, method, args);
				if (first instanceof String sql) {
					this.batch.add(sql);
				}
				return added;
			}
			case "clearBatch" -> this.batch.clear();
			case "getConnection" -> {
				// A closed statement fails, or has none
				return (DriverCall.send(this.target, method, args) != null) ? this.connection : null;
			}
			case "isWrapperFor", "unwrap" -> {
				boolean unwraps = method.getName().equals("unwrap");
				if (FencedStatement.class.equals(first)) {
					return unwraps ? this : (Object) true;
				}
				if (unwraps) {
					loseSight();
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

	private void loseSight() {
		this.history.loseSight();
		this.transaction.snapshot().loseSight();
	}

	private SqlKind sending(String sql) throws SQLException {
		SqlKind kind = this.transaction.classify(sql,
				this.sender == Sender.APPLICATION && !CurrentLock.leases().isEmpty());
		if (this.sender != Sender.LIBRARY) {
			this.history.sending(sql, kind);
		}
		return kind;
	}

	private @Nullable Object execute(SqlKind kind, Method method, Object @Nullable [] args) throws Throwable {
		DriverCall call = () -> DriverCall.send(this.target, method, args);
		if (this.sender == Sender.LIBRARY) {
			return this.transaction.observeOwn(kind, call);
		}
		// A driver can hide a deadlock among the rows that it skips to close a stream
		if (this.history.isMarked() && this.target.getFetchSize() != 0) {
			this.history.disturb();
		}
		if (this.sender == Sender.OUTER_WRAPPER) {
			return this.transaction.observe(kind, call);
		}
		if (!CurrentLock.leases().isEmpty()) {
			setSender(this.target, Sender.OUTER_WRAPPER);
		}
		return this.transaction.execute(kind, this.target, call);
	}

	private enum Sender {

		APPLICATION,

		/**
		 * A router and its pools are all wrapped, and the outermost applies the rules.
		 */
		OUTER_WRAPPER,

		LIBRARY

	}

}
