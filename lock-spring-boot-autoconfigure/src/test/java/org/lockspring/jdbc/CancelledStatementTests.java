package org.lockspring.jdbc;

import java.time.Duration;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;

import org.springframework.dao.QueryTimeoutException;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The versions of Spring translate PostgreSQL's cancellation differently. */
@Tag("extended")
@UsesServer("postgresql")
class CancelledStatementTests {

	@Test
	void timeoutIsNoBrokenConnection() {
		DataSource database = PostgresServer.freshDatabase();
		JdbcSession session = new JdbcSession(database, JdbcSession.database(database, LockTables.DEFAULT),
				Duration.ofSeconds(1));
		assertThatExceptionOfType(QueryTimeoutException.class).isThrownBy(() -> session.query("SELECT pg_sleep(60)"));
	}

}
