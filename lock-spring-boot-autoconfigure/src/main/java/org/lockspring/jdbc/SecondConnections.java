package org.lockspring.jdbc;

import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.UnaryOperator;

import javax.sql.DataSource;

/**
 * Connections for callers whose transactions may have filled the application's pool. If
 * no other pool can be derived, only one of them asks at a time, so that the others still
 * time out and return theirs.
 */
final class SecondConnections {

	private final RoutedDatabases<Pool> pools;

	SecondConnections(DataSource dataSource, AutoCommitDataSource autoCommit, UnaryOperator<DataSource> derive) {
		this.pools = new RoutedDatabases<>(dataSource, derive,
				(application, own) -> own.equals(application) ? new Pool(autoCommit, new Semaphore(1))
						: new Pool(autoCommit.on(own), new Semaphore(Integer.MAX_VALUE)));
	}

	/** Run statements in auto-commit mode, unless it is another caller's turn. */
	<T> Optional<T> tryCall(Function<JdbcSession, T> statements) {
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

	void close() {
		this.pools.closePools();
	}

	private record Pool(AutoCommitDataSource connections, Semaphore turns) {
	}

}
