package org.lockspring.laws;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.testing.Repetitions;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The three laws when a successor ends the transactions of a stalled holder, and when a
 * holder has a second transaction. Both families run in the same applications.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class TakeoverContract {

	private final TakeoverPrograms programs;

	private final BorrowerPrograms borrowers;

	private final long seed;

	/** Each database has its own seed, because it runs few programs. */
	TakeoverContract(Database database, int seedOffset) {
		this.programs = new TakeoverPrograms(database);
		this.borrowers = new BorrowerPrograms(database, this.programs);
		this.seed = Repetitions.seed("laws.seed", 1) + seedOffset;
	}

	@AfterAll
	void close() {
		this.programs.close();
	}

	@Test
	void generatedTakeoversKeepTheLaws() {
		assertThat(new ProgramSearch<>(this.programs)
			.assertLawsHoldInSample(this.seed, Repetitions.count("laws.takeovers", 4, 60))
			.keySet()).anyMatch((verdict) -> verdict.startsWith("ended"));
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			JPA LATER_CALL REQUIRED AT_END WAKES_BETWEEN: [ STALL WRITE_NEW ] | ended, nothing committed
			REQUIRED AT_END WAKES_BETWEEN: [ STALL WRITE_THREAD ] | ended, outcome unknown
			MYBATIS ONCE OUTER AT_END: [ WRITE_NEW WRITE STALL ] | ended, outcome unknown
			REQUIRED WAKES_BETWEEN: [ STALL WRITE_NEW ] | ended, nothing committed
			REQUIRED AT_END WAKES_BETWEEN: [ STREAM LONG_STATEMENT STALL WRITE_THREAD ] | ended, outcome unknown
			""")
	void aShrunkProgramKeepsTheLaws(String program, String verdict) {
		assertThat(this.programs.check(program)).isEqualTo(Verdict.holds(verdict));
	}

	@Test
	void aHolderWithAnInnerCallbackIsSparedButTheNextOneIsEnded() {
		assertThat(this.programs.check("REQUIRED AT_READ WAKES_BETWEEN: [ STALL WRITE_CALLBACK ]"))
			.isEqualTo(Verdict.holds("limit: spared for an inner callback"));
		// The successor's instance now remembers the key as blocked
		assertThat(this.programs.check("LATER_CALL REQUIRED AT_READ: [ STALL WRITE ]"))
			.isEqualTo(Verdict.holds("ended, nothing committed"));
	}

	@Test
	void generatedBorrowersKeepTheLaws() {
		new ProgramSearch<>(this.borrowers).assertLawsHoldInSample(this.seed,
				Repetitions.count("laws.borrowers", 4, 150));
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			: [ RIVAL WRITE_NEW THROW ] | borrowers committed, rival not
			: [ RIVAL WRITE_TASK THROW ] | borrowers committed, rival not
			: [ RIVAL WRITE_CALLBACK THROW ] | borrowers committed, rival not
			: [ RIVAL WRITE_NEW FAIL ] | borrowers committed, rival not
			: [ RIVAL WRITE_NEW BREAK ] | borrowers committed, rival not
			OLDER_HOLDER LATER_CALL REQUIRED: [ READ RIVAL FAIL WRITE_NEW ] | borrowers refused, rival committed
			OLDER_HOLDER OUTER: [ READ FAIL RIVAL WRITE_TASK ] | borrowers refused, rival committed
			OLDER_HOLDER OUTER: [ READ FAIL RIVAL WRITE_CALLBACK ] | borrowers refused, rival committed
			OLDER_HOLDER OUTER: [ READ BREAK RIVAL WRITE_TASK ] | borrowers refused, rival committed
			OLDER_HOLDER OUTER: [ READ ROLLBACK RIVAL WRITE_NEW ] | borrowers refused, rival committed
			OLDER_HOLDER OUTER: [ READ FAIL WRITE_NEW WRITE_TASK RIVAL ] | borrowers committed, rival not
			SUCCESSOR WAKES_BETWEEN: [ RIVAL WRITE_NEW ] | borrowers unknown, rival committed
			SUCCESSOR WAKES_BETWEEN: [ RIVAL WRITE_TASK ] | borrowers unknown, rival committed
			SUCCESSOR WAKES_BETWEEN: [ RIVAL WRITE_CALLBACK ] | borrowers unacknowledged, rival committed
			SUCCESSOR BEFORE_WRITE: [ RIVAL WRITE_CALLBACK ] | borrowers unacknowledged, rival committed
			SUCCESSOR JPA: [ RIVAL WRITE_NEW ] | borrowers refused, rival committed
			""")
	void aShrunkBorrowerKeepsTheLaws(String program, String verdict) {
		assertThat(this.borrowers.check(program)).isEqualTo(Verdict.holds(verdict));
	}

}
