package org.lockspring.sql;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;

import javax.sql.DataSource;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockMode;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.jdbc.internal.transaction.JdbcTransactionLocks;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Answers.RETURNS_DEEP_STUBS;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/** Oracle and SQL Server, as far as that is possible without their servers. */
@Tag("extended")
@UsesServer("h2")
class UntestedDialectTests {

	private static final Duration LONG = Duration.ofHours(1);

	private static final SqlDialect ORACLE = new EmulatedDialect(new OracleDialect(), EmulatedDialect::oracle);

	private static final SqlDialect SQL_SERVER = new EmulatedDialect(new SqlServerDialect(),
			EmulatedDialect::sqlServer);

	@ParameterizedTest
	@CsvSource({ "Oracle, true", "Microsoft SQL Server, true", "H2, false" })
	void assumptionsSayThatADialectIsUntested(String product, boolean untested) throws SQLException {
		DataSource database = mock(DataSource.class, RETURNS_DEEP_STUBS);
		given(database.getConnection().getMetaData().getDatabaseProductName()).willReturn(product);
		try (JdbcLockBackend backend = new JdbcLockBackend(database, LONG, LONG);
				JdbcFencingGuard guard = new JdbcFencingGuard(database, "redis", LONG, LONG);
				JdbcTransactionLocks locks = new JdbcTransactionLocks(database, new DefaultListableBeanFactory(), LONG,
						new Reporter())) {
			for (List<Assumption> report : List.of(backend.assumptions(LockMode.EFFICIENCY), guard.assumptions(),
					locks.assumptions())) {
				assertThat(report).filteredOn((each) -> each.evidence().equals("untested on " + product))
					.hasSize(untested ? 1 : 0)
					.allMatch((each) -> each.finding() == Assumption.Finding.UNCHECKED);
			}
		}
	}

	@Test
	void oracleTableWithANarrowOwnerWorks() {
		assertLocks(ORACLE, "Oracle", """
				CREATE TABLE IF NOT EXISTS lock_entry (name VARCHAR2(256 BYTE) NOT NULL PRIMARY KEY,
					owner VARCHAR2(64 BYTE) NOT NULL, token NUMBER(19) NOT NULL, expires_at NUMBER(19) NOT NULL)""");
	}

	@Test
	void sqlServerTableWithANarrowOwnerWorks() {
		assertLocks(SQL_SERVER, "MSSQLServer", """
				CREATE TABLE lock_entry (name NVARCHAR(256) NOT NULL PRIMARY KEY,
					owner VARCHAR(64) NOT NULL, token BIGINT NOT NULL, expires_at BIGINT NOT NULL)""");
	}

	private static void assertLocks(SqlDialect dialect, String mode, String table) {
		DataSource database = PooledContract.h2(";DB_CLOSE_DELAY=-1;MODE=" + mode);
		new JdbcTemplate(database).execute(table);
		try (JdbcLockBackend backend = new JdbcLockBackend(database, new LockTables(null, "lock_", List.of(dialect)),
				UnaryOperator.identity(), LONG, LONG)) {
			assertThat(acquire(backend)).isInstanceOf(Acquisition.Granted.class);
			assertThat(acquire(backend)).isInstanceOf(Acquisition.Busy.class);
		}
	}

	private static Acquisition acquire(JdbcLockBackend backend) {
		String longOwner = "host".repeat(20) + UUID.randomUUID();
		return backend.acquire(new LockAttempt("app:{key}", longOwner, LockMode.CORRECTNESS, LONG, "key"))
			.toCompletableFuture()
			.join();
	}

	@Test
	void oracleQuotesItsReservedWordButNotTheParameter() {
		assertThat(LockTables.DEFAULT.in("Oracle", "19")
			.bind("{fence_select}", Map.of("resource", new SqlKey("key")))
			.text()).endsWith("WHERE \"RESOURCE\" = ?");
	}

	@Test
	void sqlServerReceivesNoKeyWithATrailingSpace() {
		SqlDialect dialect = new SqlServerDialect();
		assertThat(List.of("key", "key ", "key  ")).map((key) -> (String) dialect.parameter(new SqlKey(key)))
			.doesNotHaveDuplicates()
			.noneMatch((key) -> key.endsWith(" "));
	}

	@Nested
	@Tag("slow")
	class OracleOnH2 extends PooledContract {

		@Override
		DataSource database() {
			return h2(";MODE=Oracle");
		}

		@Override
		protected List<SqlDialect> dialects() {
			return List.of(ORACLE);
		}

	}

	@Nested
	@Tag("slow")
	class SqlServerOnH2 extends PooledContract {

		@Override
		DataSource database() {
			return h2(";MODE=MSSQLServer");
		}

		@Override
		protected List<SqlDialect> dialects() {
			return List.of(SQL_SERVER);
		}

	}

}
