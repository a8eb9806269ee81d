package org.lockspring.jdbc.internal.fence;

import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.LostTransactions;

import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessException;

/**
 * Keeps successors from ending a transaction without using its connection: a transaction
 * of the library borrows from it, and is itself never ended. Thread-safe.
 */
final class OutsideExemption {

	private static final Log logger = LogFactory.getLog(OutsideExemption.class);

	private static final String CONNECTION_FAILURE = "08006";

	private final SecondConnections connections;

	private final TerminationRights rights;

	private final ReentrantLock lock = new ReentrantLock();

	/** Each tells the exempt transaction's thread whether one borrower is over. */
	private final List<BooleanSupplier> inner = new ArrayList<>(0);

	/** Whether a borrower of another thread relies on it, whose end nobody sees. */
	private boolean permanent;

	private SecondConnections.@Nullable Kept kept;

	OutsideExemption(SecondConnections connections, TerminationRights rights) {
		this.connections = connections;
		this.rights = rights;
	}

	/**
	 * Begin the exemption, or check that it still lasts.
	 * @param over tells when the borrower needs it no longer; {@code null} for never
	 * @param borrow sets the mark in the transaction of a connection, and tells whether
	 * that was in time
	 */
	boolean require(@Nullable BooleanSupplier over, Predicate<Connection> borrow) {
		this.lock.lock();
		try {
			// The database may have ended a transaction that has been idle for long
			boolean reused = this.kept != null;
			boolean exempt = attempt(borrow) || (reused && this.kept == null && attempt(borrow));
			if (exempt && over != null) {
				this.inner.add(over);
			}
			this.permanent |= exempt && over == null;
			return exempt;
		}
		finally {
			releaseIfUnused();
			this.lock.unlock();
		}
	}

	private boolean attempt(Predicate<Connection> borrow) {
		boolean fresh = this.kept == null;
		SecondConnections.Kept used = fresh ? keep() : this.kept;
		if (used == null) {
			return false;
		}
		this.kept = used;
		try {
			used.connection().setAutoCommit(false);
			boolean exempt = borrow.test(used.connection());
			// MySQL's driver reports a silent socket as the timeout of its statement
			if (!exempt && isClosed(used.connection())) {
				throw new SQLRecoverableException("The database has not responded", CONNECTION_FAILURE);
			}
			return exempt;
		}
		catch (SQLException | DataAccessException ex) {
			logger.debug("A connection of the library cannot exempt a transaction from takeovers", ex);
			if (fresh && LostTransactions.isDisconnection(ex)) {
				pause(used, ex);
			}
			release();
			return false;
		}
	}

	private static boolean isClosed(Connection pooled) throws SQLException {
		return pooled.isClosed() || pooled.unwrap(Connection.class).isClosed();
	}

	private SecondConnections.@Nullable Kept keep() {
		try {
			return this.connections.tryKeep().orElse(null);
		}
		catch (SQLException | DataAccessException ex) {
			this.rights.obstacles().spareConnectionFailed(ex);
			return null;
		}
	}

	private void pause(SecondConnections.Kept failed, Exception error) {
		failed.keepers().pause();
		this.rights.obstacles().spareConnectionFailed(error);
	}

	/** Lift the exemption if its borrowers are over. Only for the exempt thread. */
	void expire() {
		this.lock.lock();
		try {
			this.inner.removeIf(BooleanSupplier::getAsBoolean);
			releaseIfUnused();
		}
		finally {
			this.lock.unlock();
		}
	}

	/** Lift it, because the exempt transaction has ended. */
	void end() {
		this.lock.lock();
		try {
			release();
		}
		finally {
			this.lock.unlock();
		}
	}

	private void releaseIfUnused() {
		if (this.inner.isEmpty() && !this.permanent) {
			release();
		}
	}

	private void release() {
		SecondConnections.Kept released = this.kept;
		if (released == null) {
			return;
		}
		this.kept = null;
		try {
			// Auto-commit commits the mark, which then means nothing, and frees its row
			released.connection().setAutoCommit(true);
		}
		catch (SQLException ex) {
			logger.debug("The connection that has exempted a transaction from takeovers has ended", ex);
			// If the server has ended it as idle, that has cost no time
			if (NestedExceptionUtils.getMostSpecificCause(ex) instanceof SocketTimeoutException) {
				pause(released, ex);
			}
		}
		finally {
			released.close();
		}
	}

}
