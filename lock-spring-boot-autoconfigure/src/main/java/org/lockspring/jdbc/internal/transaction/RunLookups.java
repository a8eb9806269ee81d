package org.lockspring.jdbc.internal.transaction;

import java.sql.Connection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.backend.TransactionLocks.Call;
import org.lockspring.backend.internal.RivalSearch;
import org.lockspring.backend.internal.RunLookup;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.UnusableTableException;
import org.lockspring.once.internal.RunDatabase;
import org.lockspring.sql.SqlTrait;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Looks for a completed run ahead of a method's transaction, but only where the query
 * finds the very run that would refuse the insert in that transaction.
 */
final class RunLookups {

	private static final Log logger = LogFactory.getLog(RunLookups.class);

	private final DataSource dataSource;

	private final DeclaredTransactions transactions;

	private final RunDatabase database;

	/** For each method that has begun a transaction, whether a query can precede it. */
	private final Map<Call, Boolean> methods = new ConcurrentHashMap<>();

	/** The isolation level of the pool's connections, once it is known. */
	private volatile @Nullable Integer isolation;

	RunLookups(DataSource dataSource, DeclaredTransactions transactions, RunDatabase database) {
		this.dataSource = dataSource;
		this.transactions = transactions;
		this.database = database;
	}

	/**
	 * Note that a method has begun a transaction that can record its run. Until then, a
	 * query would hide a mistake in its declaration, and the fence would not learn that
	 * its lock needs no claim on acquisition.
	 */
	void began(Call call, JdbcSession session) {
		// Not inside the map's lock, because it may create beans
		if (!this.methods.containsKey(call)) {
			this.methods.put(call, isTested(session) && !this.database.mayRoute(call.method(), call.type())
					&& !TransactionHooks.mayExist(this.transactions.manager(call)));
		}
	}

	private static boolean isTested(JdbcSession session) {
		return session.isInnoDb() || (session.hasBuiltInDialect() && !session.dialect().has(SqlTrait.UNTESTED)
				&& !session.dialect().has(SqlTrait.LOCKS_GAPS));
	}

	/**
	 * Return whether a call may rely on the query. A connection that its thread keeps may
	 * have an old snapshot, or must not get one yet.
	 */
	boolean isReliable(Call call) {
		return this.methods.getOrDefault(call, false) && !TransactionSynchronizationManager.isActualTransactionActive()
				&& !TransactionSynchronizationManager.isSynchronizationActive()
				&& !TransactionSynchronizationManager.hasResource(this.dataSource);
	}

	/** Send the query of a {@linkplain #isReliable reliable} call, if the pool allows. */
	Optional<RunLookup> send(Call call, RunTable table, String name, RivalSearch rival) {
		try {
			return readsCommitted(table.session()) ? Optional.of(table.lookUp(name, rival)) : Optional.empty();
		}
		catch (UnusableTableException ex) {
			if (ex.isMissing()) {
				throw ex;
			}
			// A filter or a proxy may accept the simpler statements of the transaction
			logger.debug("The lookup of a run is refused, so its transaction will find duplicates", ex);
			this.methods.put(call, false);
			return Optional.empty();
		}
	}

	/**
	 * Return whether the query neither sees a run that is not committed, nor waits for
	 * it. Most drivers ask the server, so the first answer stands for the whole pool.
	 */
	private boolean readsCommitted(JdbcSession session) {
		Integer level = this.isolation;
		if (level == null) {
			level = session.withConnection(Connection::getTransactionIsolation);
			this.isolation = level;
		}
		return level == Connection.TRANSACTION_READ_COMMITTED || level == Connection.TRANSACTION_REPEATABLE_READ;
	}

}
