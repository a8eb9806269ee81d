package org.lockspring.databases;

import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.PostgresServer;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The database products, and the SQL with which tests observe them. */
enum Engine {

	POSTGRESQL, MYSQL, MARIADB;

	/** Create an empty database on the shared server. */
	DriverManagerDataSource freshDatabase() {
		return switch (this) {
			case POSTGRESQL -> {
				PGSimpleDataSource database = PostgresServer.freshDatabase();
				yield new DriverManagerDataSource("jdbc:postgresql://127.0.0.1:%d/%s".formatted(PostgresServer.port(),
						database.getDatabaseName()), database.getUser(), database.getPassword());
			}
			case MYSQL -> MySqlServer.freshDatabase();
			case MARIADB -> (DriverManagerDataSource) MariaDbServer.freshDatabase();
		};
	}

	/** Return a query that counts the sessions that wait for a row of a lock. */
	String countWaitingSessions() {
		// InnoDB refreshes its own list of waits only if nobody has just read it
		return (this == POSTGRESQL)
				? "SELECT COUNT(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"
				: "SELECT COUNT(*) FROM information_schema.processlist "
						+ "WHERE db = DATABASE() AND id <> CONNECTION_ID() AND info LIKE '%lock_entry%'";
	}

	/** Return the statement that limits the session's waits for row locks. */
	String setLockTimeout(int seconds) {
		return (this == POSTGRESQL) ? "SET lock_timeout = '" + seconds + "s'"
				: "SET innodb_lock_wait_timeout = " + seconds;
	}

}
