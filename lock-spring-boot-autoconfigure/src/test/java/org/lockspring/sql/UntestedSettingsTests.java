package org.lockspring.sql;

import java.nio.charset.Charset;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockUnavailableException;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.jdbc.internal.transaction.JdbcRunStore;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;
import org.mockito.Mockito;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** How the answers of Oracle and SQL Server are judged. No server has given them. */
@Tag("extended")
class UntestedSettingsTests {

	private static final Duration LONG = Duration.ofHours(1);

	@ParameterizedTest
	@CsvSource({ "AL32UTF8, BINARY, []", "WE8MSWIN1252, BINARY, [ascii-keys]", "UTF8, LINGUISTIC, [nls-comp]" })
	void oracle(String characterSet, String comparison, String expected) {
		SqlSession session = Mockito.mock(SqlSession.class,
				(call) -> List.of(new SqlRow(List.of(characterSet, comparison))));
		assertThat(new OracleDialect().doubts(session)).map(Doubt::name).hasToString(expected);
	}

	@ParameterizedTest
	@CsvSource({ "5432, UTF-16, []", "5944, UTF-16, [nocount]", "21816, UTF-16, [xact-abort]",
			"5432, GBK, [ascii-keys]" })
	void sqlServer(int options, Charset sent, String expected) {
		SqlSession session = Mockito.mock(SqlSession.class, (call) -> List.of(new SqlRow(List.of(options,
				new String(call.<Map<String, String>>getArgument(1).get("text").getBytes(sent), sent)))));
		assertThat(new SqlServerDialect().doubts(session)).map(Doubt::name).hasToString(expected);
	}

	@ParameterizedTest
	@CsvSource({ "S0001, 18456, false", "72000, 1017, false", "S0001, 40613, true" })
	void wrongPasswordIsNotTemporary(String state, int code, boolean temporary) throws SQLException {
		DataSource database = Mockito.mock();
		Mockito.when(database.getConnection()).thenThrow(new SQLException("refused", state, code));
		try (JdbcLockBackend backend = new JdbcLockBackend(database, LONG, LONG)) {
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(backend::requireTable)
				.matches((ex) -> ex.isRetryable() == temporary);
		}
	}

	/** At SERIALIZABLE, InnoDB's readers wait for writers, as those of SQL Server do. */
	@Test
	@Tag("slow")
	@UsesServer("mysql")
	void checkOfTheRunTableWaitsForNoJob() throws SQLException {
		DataSource database = SqlServers.freshDatabase("mysql", "run");
		try (Connection job = database.getConnection();
				Connection reader = database.getConnection();
				JdbcRunStore store = new JdbcRunStore(new SingleConnectionDataSource(reader, true), LockTables.DEFAULT,
						new DefaultListableBeanFactory(), Duration.ofSeconds(2), LONG, new Reporter())) {
			job.setAutoCommit(false);
			new JdbcTemplate(new SingleConnectionDataSource(job, true))
				.update("INSERT INTO lock_run VALUES ('app:{job}', 'p', NULL, '', 'i', 't', 0)");
			reader.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
			reader.setAutoCommit(false);
			assertThat(store.latest("app:{", 0)).isEmpty();
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> store.latest("app:{", 1));
		}
	}

}
