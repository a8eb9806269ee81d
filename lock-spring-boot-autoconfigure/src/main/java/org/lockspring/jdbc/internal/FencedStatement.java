package org.lockspring.jdbc.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Wrapper;
import java.util.function.Consumer;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.internal.report.Reporter;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.aop.support.AopUtils;

/** A statement of a {@link FencedDataSource}, which decides what needs a transaction. */
final class FencedStatement implements InvocationHandler {

	// DDL and procedures may commit, or refuse to run in a transaction
	private static final Pattern WRITE = Pattern
		.compile("(?is)(?:\\s++|--[^\\n]*+|/\\*.*?\\*/)*+(?:WITH\\b.*?\\b)?(?:INSERT|UPDATE|DELETE|MERGE|REPLACE)\\b");

	private final Statement target;

	private final Connection connection;

	private final String prepared;

	private final StatementTransaction transaction;

	private final Reporter reporter;

	private final Consumer<LockLease> readCheck;

	private boolean batchWrites;

	/** Whether it is a statement of the library, which is never fenced or reported. */
	private boolean own;

	FencedStatement(Statement target, Connection connection, Object @Nullable [] creation,
			StatementTransaction transaction, Reporter reporter, Consumer<LockLease> readCheck) {

		this.target = target;
		this.connection = connection;
		this.prepared = sql(creation, "");
		this.transaction = transaction;
		this.reporter = reporter;
		this.readCheck = readCheck;
	}

	/**
	 * Tell a statement of the library from the application's, whatever the tables are
	 * called. Other wrappers may lie around the fenced one.
	 */
	static void markAsOwn(Statement statement) throws SQLException {
		if (statement.isWrapperFor(FencedStatement.class)) {
			FencedStatement fenced = statement.unwrap(FencedStatement.class);
			fenced.own = true;
			markAsOwn(fenced.target);
		}
	}

	Statement target() {
		return this.target;
	}

	@Override
	@SuppressWarnings("NullAway") // it does not see that a callback may return null
	public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
		String name = method.getName();
		if (method.getDeclaringClass() == Wrapper.class && args != null && args[0] == FencedStatement.class) {
			return name.equals("unwrap") ? this : true;
		}
		boolean writingBatch = this.batchWrites && name.endsWith("Batch");
		if (name.endsWith("Batch")) {
			this.batchWrites = name.equals("addBatch") && (writingBatch || writes(sql(args, "")));
		}
		CurrentLock.Callback<@Nullable Object, Throwable> call = () -> AopUtils
			.invokeJoinpointUsingReflection(this.target, method, (args != null) ? args : new Object[0]);
		LockLease lease = (name.startsWith("execute") && !this.own) ? leaseWithToken() : null;
		if (lease != null && (writingBatch || writes(sql(args, this.prepared)))) {
			if (this.connection.getAutoCommit()) {
				// In a transaction, PostgreSQL would return a cursor, which the commit
				// closes
				this.target.setFetchSize(0);
				return this.transaction.run(call);
			}
			if (!TransactionState.current().isFollowed()) {
				this.reporter.report(ForeignTransactions.writesUnder(lease));
			}
		}
		else if (lease != null && this.connection.getAutoCommit()) {
			this.readCheck.accept(lease);
		}
		return name.equals("getConnection") ? this.connection : call.run();
	}

	private static @Nullable LockLease leaseWithToken() {
		return CurrentLock.leases()
			.stream()
			.filter((lease) -> lease.mode() == LockMode.CORRECTNESS)
			.findFirst()
			.orElse(null);
	}

	private static boolean writes(String sql) {
		return WRITE.matcher(sql).lookingAt();
	}

	private static String sql(Object @Nullable [] args, String otherwise) {
		return (args != null && args.length > 0 && args[0] instanceof String sql) ? sql : otherwise;
	}

}
