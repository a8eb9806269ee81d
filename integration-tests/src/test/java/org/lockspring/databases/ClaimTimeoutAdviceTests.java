package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.UUID;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockUnavailableException;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

/** A caller whose claim times out is only told what applies to its database. */
@Tag("slow")
class ClaimTimeoutAdviceTests {

	private static final String TAKEOVERS = "lock.fencing.jdbc.terminate-stale-transactions";

	@Test
	@UsesServer("mysql")
	void mySqlIsNotAdvisedSettingsOfPostgreSql() throws SQLException {
		assertThat(refusal(Engine.MYSQL.freshDatabase(), false))
			.contains("Remove " + TAKEOVERS + "=false", "neighboring key")
			.doesNotContain("PostgreSQL", "idle_in_transaction");
	}

	@Test
	@UsesServer("postgresql")
	void takeoversThatAreOnAreNotAdvised() throws SQLException {
		assertThat(refusal(Engine.POSTGRESQL.freshDatabase(), true)).contains("pg_terminate_backend")
			.doesNotContain(TAKEOVERS, "neighboring key");
	}

	@Test
	void databaseWithoutTakeoversIsNotAdvisedThem() throws SQLException {
		assertThat(refusal(new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID(), "sa", ""), false))
			.contains("ABORT_SESSION")
			.doesNotContain(TAKEOVERS, "neighboring key");
	}

	private static String refusal(DriverManagerDataSource database, boolean takeovers) throws SQLException {
		try (Connection blocker = database.getConnection();
				Statement statement = blocker.createStatement();
				Instance instance = new Instance(Instance.pool(database, 4), "jdbc", "lock.fencing.claim-timeout=1s",
						TAKEOVERS + "=" + takeovers)) {
			instance.methods().now("key", Methods.NOTHING);
			blocker.setAutoCommit(false);
			statement.executeUpdate("UPDATE lock_fence SET token = token - 1");
			String message = catchThrowableOfType(LockUnavailableException.class,
					() -> instance.methods().now("key", Methods.NOTHING))
				.getMessage();
			blocker.rollback();
			assertThat(message).contains("could not be claimed within");
			return message;
		}
	}

}
