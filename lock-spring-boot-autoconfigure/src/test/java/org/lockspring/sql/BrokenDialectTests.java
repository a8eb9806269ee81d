package org.lockspring.sql;

import java.util.List;
import java.util.function.Consumer;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.sql.contract.SqlDialectContract;
import org.lockspring.testing.UsesServer;
import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The contract notices the mistakes that the author of a dialect could make. */
@Tag("extended")
@UsesServer("h2")
class BrokenDialectTests {

	@Test
	void clockInLocalTime() {
		assertCaught(h2With("FROM CURRENT_TIMESTAMP)", "FROM CURRENT_TIMESTAMP + INTERVAL '1' HOUR)"),
				SqlDialectContract::clockCountsMicrosecondsSince1970InUtc);
	}

	@Test
	void acquisitionThatIgnoresTheHolder() {
		assertCaught(h2With("held.expires_at <= asked.clock", "1 = 1"),
				SqlDialectContract::onlyOneRivalAcquiresANewOrReleasedLock);
	}

	@Test
	void claimThatAcceptsAnOlderToken() {
		assertCaught(h2With("lock_fence.token < :token", "lock_fence.token <> :token"),
				SqlDialectContract::staleClaimIsRefused);
	}

	@Test
	void keysThatIgnoreCase() {
		assertCaught(h2With("name VARCHAR(256)", "name VARCHAR_IGNORECASE(256)"),
				SqlDialectContract::similarKeysAreDifferentLocks);
	}

	@Test
	void transactionThatOnlyReadsItsRow() {
		assertCaught(new EmulatedDialect(new H2Dialect("2.4"), (sql) -> sql) {

			@Override
			public List<SqlRow> lock(TransactionSession session, SqlText statement, RowLock row) {
				List<SqlRow> found = session.query("SELECT token FROM lock_entry WHERE name = :name", row.parameters());
				return found.isEmpty() ? super.lock(session, statement, row) : found;
			}

		}, SqlDialectContract::transactionWaitsForALockAndThenSeesTheDataOfItsHolder);
	}

	private static SqlDialect h2With(String correct, String wrong) {
		return new EmulatedDialect(new H2Dialect("2.4"), (sql) -> sql.replace(correct, wrong));
	}

	private static void assertCaught(SqlDialect dialect, Consumer<SqlDialectContract> test) {
		SqlDialectContract contract = new SqlDialectContract() {

			@Override
			protected DataSource dataSource() {
				return PooledContract.h2(";DB_CLOSE_DELAY=-1");
			}

			@Override
			protected List<SqlDialect> dialects() {
				return List.of(dialect);
			}

		};
		ReflectionTestUtils.invokeMethod(contract, "createContractTables");
		try {
			assertThatExceptionOfType(AssertionError.class).isThrownBy(() -> test.accept(contract));
		}
		finally {
			ReflectionTestUtils.invokeMethod(contract, "dropContractTables");
		}
	}

}
