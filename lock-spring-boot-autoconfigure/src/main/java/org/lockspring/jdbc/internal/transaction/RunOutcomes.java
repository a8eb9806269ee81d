package org.lockspring.jdbc.internal.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.LockRun;
import org.lockspring.jdbc.internal.AutoCommitDataSource;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.jdbc.internal.Routing;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Writes how runs have ended, outside of their transactions. A failure is only logged.
 * The caller may still have a connection, and a second one could exhaust the pool.
 */
final class RunOutcomes {

	/** Applications select these messages by the name of the public class. */
	private static final Log logger = LogFactory.getLog("org.lockspring.jdbc.internal.transaction.JdbcRunStore");

	private final DataSource dataSource;

	private final AutoCommitDataSource autoCommit;

	private final Executor background;

	private final Runnable returnIdleConnections;

	RunOutcomes(DataSource dataSource, AutoCommitDataSource autoCommit, Executor background,
			Runnable returnIdleConnections) {
		this.dataSource = dataSource;
		this.autoCommit = autoCommit;
		this.background = background;
		this.returnIdleConnections = returnIdleConnections;
	}

	/** Write in the background, unless only this thread can find the run's database. */
	void write(LockRun run, Consumer<RunTable> statements) {
		if (Routing.isPossible(this.dataSource)) {
			writeNow(run, statements);
		}
		else {
			this.background.execute(() -> writeNow(run, statements));
		}
	}

	/** Write on this thread, whose transaction has completed if it has one. */
	void writeNow(LockRun run, Consumer<RunTable> statements) {
		try {
			connections().call((session) -> {
				statements.accept(new RunTable(session));
				return true;
			});
		}
		catch (DataAccessException | SQLException ex) {
			logger.warn("The outcome %s of the run '%s' cannot be recorded: %s".formatted(run.outcome(), run.key(),
					ex.getMessage()));
		}
	}

	private AutoCommitDataSource connections() throws SQLException {
		if (!TransactionSynchronizationManager.hasResource(this.dataSource)) {
			this.returnIdleConnections.run();
			return this.autoCommit;
		}
		Connection connection = OpenTransaction.connection(this.dataSource);
		if (!connection.getAutoCommit()) {
			// Auto-commit would commit a transaction whose own commit has failed
			connection.rollback();
		}
		return this.autoCommit.on(new SingleConnectionDataSource(connection, true));
	}

}
