package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.UnaryOperator;

import javax.sql.DataSource;

import org.lockspring.jdbc.internal.AutoCommitDataSource;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.RoutedDatabases;
import org.lockspring.jdbc.internal.Routing;

import org.springframework.jdbc.support.JdbcUtils;

/**
 * Connections for callers whose transactions may have filled the application's pool. If
 * no other pool can be derived, only one of them asks at a time, so that the others still
 * time out and return theirs.
 */
public final class SecondConnections {

	/** The rest of a derived pool is left to the searches of successors. */
	private static final int MAX_KEPT = 3;

	private final RoutedDatabases<Pool> pools;

	public SecondConnections(DataSource dataSource, AutoCommitDataSource autoCommit, UnaryOperator<DataSource> derive) {
		this.pools = new RoutedDatabases<>(dataSource, derive,
				(application, own) -> own.equals(application)
						? new Pool(autoCommit, new Semaphore(1), own, new Semaphore(0))
						: new Pool(autoCommit.on(own), new Semaphore(Integer.MAX_VALUE), own, new Semaphore(MAX_KEPT)));
	}

	/** Run statements in auto-commit mode, unless it is another caller's turn. */
	public <T> Optional<T> tryCall(Function<JdbcSession, T> statements) {
		Pool pool = this.pools.current();
		if (!pool.turns().tryAcquire()) {
			return Optional.empty();
		}
		try {
			return Optional.of(pool.connections().call(statements));
		}
		finally {
			pool.turns().release();
		}
	}

	/**
	 * Take a connection for a longer time, but never one of the application.
	 * @return empty if none is left
	 */
	Optional<Kept> tryKeep() throws SQLException {
		Pool pool = this.pools.current();
		if (!pool.keepers().tryAcquire()) {
			return Optional.empty();
		}
		try {
			return Optional.of(new Kept(Routing.forWriting(pool.source()::getConnection), pool.keepers()));
		}
		catch (SQLException ex) {
			pool.keepers().release();
			throw ex;
		}
	}

	public void close() {
		this.pools.closePools();
	}

	private record Pool(AutoCommitDataSource connections, Semaphore turns, DataSource source, Semaphore keepers) {
	}

	/** A connection that stays open across calls, and counts until it is closed. */
	record Kept(Connection connection, Semaphore keepers) {

		void close() {
			JdbcUtils.closeConnection(this.connection);
			this.keepers.release();
		}

	}

}
