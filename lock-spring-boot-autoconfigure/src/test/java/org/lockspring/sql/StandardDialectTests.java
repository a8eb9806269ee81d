package org.lockspring.sql;

import java.util.List;

import javax.sql.DataSource;

import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.fencing.StaleFencingTokenException;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@Tag("extended")
class StandardDialectTests {

	private static final List<SqlDialect> STANDARD = List.of(SqlDialect.standard("HSQL Database Engine"));

	@Nested
	class HsqldbWithRowLocks extends PooledContract {

		@Override
		DataSource database() {
			return hsqldb(";hsqldb.tx=mvcc;sql.pad_space=false");
		}

		@Override
		protected List<SqlDialect> dialects() {
			return STANDARD;
		}

		@Test
		@Override
		@Disabled("HSQLDB ignores the query timeout while a statement waits for a row")
		public void busyLockIsRefusedAfterTheWaitTimeAndTheTransactionContinues() {
		}

	}

	/** Its table locks and its collation exclude too much, but never too little. */
	@Nested
	class HsqldbWithItsDefaults extends PooledContract {

		@Override
		DataSource database() {
			return hsqldb("");
		}

		@Override
		protected List<SqlDialect> dialects() {
			return STANDARD;
		}

		@Test
		@Override
		public void similarResourcesHaveTheirOwnTokens() {
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(super::similarResourcesHaveTheirOwnTokens);
		}

		@Test
		@Override
		@Disabled("A transaction locks the whole table")
		public void transactionLocksOfDifferentKeysAreIndependent() {
		}

		@Test
		@Override
		@Disabled("A transaction locks the whole table")
		public void runsOfDifferentKeysAreIndependent() {
		}

		@Test
		@Override
		public void busyLockIsRefusedAfterTheWaitTimeAndTheTransactionContinues() {
			// The state of its timeout belongs to the class 'transaction rollback'
			assertThatExceptionOfType(AssertionError.class)
				.isThrownBy(super::busyLockIsRefusedAfterTheWaitTimeAndTheTransactionContinues)
				.withStackTraceContaining("PessimisticLockingFailureException");
		}

	}

}
