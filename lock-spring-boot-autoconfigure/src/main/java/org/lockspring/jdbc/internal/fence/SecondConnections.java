package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.UnaryOperator;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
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

	/** No statement on a kept connection waits for longer than the grace of a mark. */
	private static final int NETWORK_TIMEOUT_MILLIS = (int) MarkStatements.GRACE.multipliedBy(3).toMillis();

	/** After a failure, each further attempt would delay a commit by a timeout. */
	private static final Duration PAUSE = Duration.ofMinutes(1);

	private final RoutedDatabases<Pool> pools;

	public SecondConnections(DataSource dataSource, AutoCommitDataSource autoCommit, UnaryOperator<DataSource> derive) {
		this.pools = new RoutedDatabases<>(dataSource, derive, (application, own) -> own.equals(application)
				? new Pool(autoCommit, new Semaphore(1), own, new Keepers(0), false)
				: new Pool(autoCommit.on(own), new Semaphore(Integer.MAX_VALUE), own, new Keepers(MAX_KEPT), true));
	}

	/**
	 * Return whether the thread's database has a pool that the application cannot fill.
	 */
	boolean hasOwnPool() {
		return this.pools.current().derived();
	}

	/** Return the derived pool, or else the application's, without taking turns. */
	AutoCommitDataSource connections() {
		return this.pools.current().connections();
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
	 * @return empty if none is left, or one has recently failed
	 */
	Optional<Kept> tryKeep() throws SQLException {
		Pool pool = this.pools.current();
		if (!pool.keepers().tryEnter()) {
			return Optional.empty();
		}
		Connection connection = null;
		try {
			connection = Routing.forWriting(pool.source()::getConnection);
			// The pool restores its own setting
			connection.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MILLIS);
			return Optional.of(new Kept(connection, pool.keepers()));
		}
		catch (SQLException ex) {
			JdbcUtils.closeConnection(connection);
			pool.keepers().leave();
			// An interrupt says nothing about the server
			if (Thread.currentThread().isInterrupted()) {
				return Optional.empty();
			}
			pool.keepers().pause();
			throw ex;
		}
	}

	public void close() {
		this.pools.closePools();
	}

	private record Pool(AutoCommitDataSource connections, Semaphore turns, DataSource source, Keepers keepers,
			boolean derived) {
	}

	/** Admits callers to the kept connections of one database. */
	static final class Keepers {

		private final Semaphore places;

		private volatile @Nullable ClaimDeadline paused;

		Keepers(int places) {
			this.places = new Semaphore(places);
		}

		boolean tryEnter() {
			ClaimDeadline pause = this.paused;
			return (pause == null || pause.hasPassed()) && this.places.tryAcquire();
		}

		void leave() {
			this.places.release();
		}

		void pause() {
			this.paused = ClaimDeadline.after(PAUSE);
		}

	}

	/** A connection that stays open across calls, and counts until it is closed. */
	record Kept(Connection connection, Keepers keepers) {

		void close() {
			JdbcUtils.closeConnection(this.connection);
			this.keepers.leave();
		}

	}

}
