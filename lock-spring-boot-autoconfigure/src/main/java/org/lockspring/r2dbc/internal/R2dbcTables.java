package org.lockspring.r2dbc.internal;

import java.time.Duration;

import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import org.apache.commons.logging.LogFactory;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.sql.LockTables;
import reactor.core.publisher.Flux;

/** Creates the guard's table for an application without JDBC. */
public final class R2dbcTables {

	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	private R2dbcTables() {
	}

	/**
	 * Create {@code lock_fence}, and wait. If the database refuses, the table may still
	 * exist, so the reason is kept for whoever misses it.
	 */
	public static void createFence(ConnectionFactory connectionFactory, LockTables tables) {
		R2dbcDatabases databases = new R2dbcDatabases(connectionFactory, tables);
		try {
			databases.withConnection(TIMEOUT, (connection) -> {
				R2dbcSession session = databases.session(connection);
				return Flux.from(connection.createStatement(session.database().createStatement("fence")).execute())
					.concatMap(Result::getRowsUpdated)
					.then(session.commit())
					.doOnSuccess((done) -> tables.created("fence"))
					.doOnError((ex) -> tables.creationFailed("fence", String.valueOf(ex.getMessage())))
					.onErrorComplete();
			}).block();
		}
		catch (InvalidLockDefinitionException ex) {
			LogFactory.getLog(R2dbcTables.class)
				.debug("The database is not supported, which matters only if a lock needs it", ex);
		}
		catch (RuntimeException ex) {
			throw new InvalidLockDefinitionException("lock.tables.initialize",
					"the table of the fencing tokens cannot be created: " + ex.getMessage(),
					"Check spring.r2dbc.* and the server. To start without the database, set lock.tables.initialize=never",
					ex);
		}
	}

}
