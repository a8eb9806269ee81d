package org.lockspring.laws;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/** The transactions that the library begins leave no trace in a request. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class RequestLawsContract {

	private final Database database;

	private final RequestPrograms programs;

	RequestLawsContract(Database database) {
		this.database = database;
		this.programs = new RequestPrograms(database);
	}

	@AfterAll
	void close() {
		this.programs.close();
	}

	@Test
	void generatedProgramsKeepTheLaws() {
		assertThat(new ProgramSearch<>(this.programs).assertLawsHold(this.database, 200)).containsKeys("granted",
				"busy", "retried", "done");
	}

	@ParameterizedTest
	@ValueSource(strings = { "BUSY: [ ]", "RETRIED: [ ]", "ONCE_WITH_LEASE DONE: [ ]",
			"ONCE_WITH_LEASE DONE SKIP: [ ] BIND WRITING_SERVICE", "RETRIED REQUIRED: BIND [ ]",
			"TWO_LOCKS BUSY: BIND [ ] WRITING_SERVICE" })
	void aRollbackBeforeTheMethodDetachesNothing(String program) {
		assertHolds(program);
	}

	@ParameterizedTest
	@ValueSource(strings = { "ONCE DONE SKIP OUTER: BIND [ ] INSERT", "TWO_LOCKS BUSY OUTER: BIND [ ] INSERT" })
	void aSkipLeavesAnOuterTransactionAlone(String program) {
		assertHolds(program);
	}

	@ParameterizedTest
	@ValueSource(strings = { ": ADD_REMARK [ ]", ": BIND [ QUERY FIND_ALL READ_ONLY_SERVICE INSERT ]",
			": ADD_REMARK [ READ_LAZY ]", "ONCE: BIND [ QUERY ]", "THROW: BIND [ QUERY ]",
			"THROW_CHECKED: BIND [ QUERY ]", "ONCE DONE SKIP REQUIRED: BIND [ ]",
			"TWO_LOCKS BUSY SKIP REQUIRED: BIND [ ]" })
	void nothingIsStoredUnasked(String program) {
		assertHolds(program);
	}

	@ParameterizedTest
	@ValueSource(strings = { ": BIND [ QUERY SAVE ]", ": BIND [ WRITING_SERVICE FIND_ALL ]",
			": BIND [ WRITING_TEMPLATE ]", ": BIND [ MERGE ]", ": BIND [ BIND QUERY ]",
			": BIND [ CHANGE_BEFORE_COMMIT ]", ": ADD_TAG [ ADD_TAG ]", ": ADD_REMARK [ ADD_REMARK READ_LAZY ]",
			": ADD_REMARK [ READ_LAZY ADD_REMARK ]", ": ADD_REMARK [ EDIT_REMARK ]", "TEMPLATE: [ LOAD_AND_CHANGE ]",
			"TEMPLATE: BIND [ LOAD_AND_CHANGE ]", "THROW: BIND [ SAVE INSERT ]" })
	void whatIsAskedForIsStoredAtomically(String program) {
		assertHolds(program);
	}

	@ParameterizedTest
	@ValueSource(strings = { "NESTED: [ ]", "REQUIRED OUTER ROLL_BACK_SQL_ERROR: [ ]", "REQUIRED: [ ROLLBACK_ONLY ]",
			"THROW_CHECKED: [ CATCH_ROLLBACK ]", "REQUIRED: [ CATCH_ROLLBACK ]",
			"JDBC ONCE NESTED: [ INSERT ROLLBACK_ONLY ]", "ONCE REQUIRED ROLL_BACK_SQL_ERROR: [ ]" })
	void aMethodOwnsItsTransaction(String program) {
		assertHolds(program);
	}

	private void assertHolds(String program) {
		Verdict verdict = this.programs.check(program);
		assertThat(verdict.violated()).as(verdict.detail()).isFalse();
	}

}
