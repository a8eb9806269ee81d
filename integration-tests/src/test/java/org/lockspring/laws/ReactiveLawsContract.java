package org.lockspring.laws;

import java.util.Locale;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

/** Locks inside and around reactive transactions. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ReactiveLawsContract {

	private ReactiveDatabase database;

	private ReactivePrograms programs;

	abstract ReactiveDatabase database();

	/** Return how many programs run, at least those that cover all pairs. */
	int programs() {
		return 250;
	}

	@BeforeAll
	void start() {
		this.database = database();
		this.programs = new ReactivePrograms(this.database);
	}

	@AfterAll
	void stop() {
		this.programs.close();
	}

	@Test
	void generatedProgramsKeepTheLaws() {
		Database product = Database.valueOf(this.database.platform().toUpperCase(Locale.ROOT));
		assertThat(new ProgramSearch<>(this.programs).assertLawsHold(product, programs())).containsKeys("transparent",
				"returned");
	}

	@ParameterizedTest
	@ValueSource(strings = { "OUTER: [ ] RIVAL", "OUTER: [ WRITE ] RIVAL", "EFFICIENCY OUTER DISABLED: [ ] RIVAL",
			"READ_ONLY: [ ] RIVAL", "OUTER CAUGHT: [ READ OVERTAKE WRITE ]", "OUTER ONE_CONNECTION: [ ]",
			"SAVEPOINT NESTED: [ ] AGAIN", "REPEATABLE_READ NESTED: [ ] PARALLEL", "SENDER: [ AGAIN ]",
			": [ WRITE OVERTAKE AGAIN ]", "EFFICIENCY REQUIRED JDBC ONE_CONNECTION: [ AGAIN WRITE ] OTHER_MODE",
			"SENDER OUTER JDBC: [ ] AGAIN", "OUTER JDBC: [ READ OVERTAKE WRITE ]", "EFFICIENCY OUTER: [ ] OTHER_MODE",
			"OUTER OLDER_R2DBC: [ WRITE_NEW ] ABORT", "OUTER OLDER_JDBC: [ WRITE_NEW ] ABORT",
			"REPEATABLE_READ CAUGHT OLDER_JDBC: [ WRITE_NEW AGAIN ] RESUME", "OUTER OLDER_RELEASE: [ WRITE_NEW ] THROW",
			"SAVEPOINT CAUGHT OLDER_RELEASE: [ WRITE_NEW THROW ] RESUME", "OUTER: [ WRITE_NEW ] REVOKE",
			"OUTER REQUIRES_NEW CAUGHT: [ WRITE REVOKE ] READ", "REPEATABLE_READ: READ RIVAL [ WRITE_NEW ]",
			"READ_ONLY_SNAPSHOT: READ RIVAL [ WRITE_NEW ]", "REPEATABLE_READ JDBC: READ [ WRITE ]",
			"OUTER: [ READ BAD_SQL WRITE_NEW ]", "OUTER NESTED: [ READ BAD_SQL WRITE_NEW ]",
			"OUTER REQUIRES_NEW OLDER_JDBC: [ AGAIN ] PARALLEL", "EFFICIENCY OUTER JDBC: [ ] AGAIN OTHER_MODE" })
	void shrunkProgramKeepsTheLaws(String program) {
		assertThat(this.programs.check(program))
			.matches((verdict) -> !verdict.violated() && !verdict.label().startsWith("unprotected"));
	}

	@Test
	void blockingWriteCommitsAndCountsForTheOutcome() {
		assumeFalse(this.database.isInnoDb(), "The claim of the reactive transaction makes a blocking one wait");
		assertThat(this.programs.check("OUTER JDBC: [ WRITE_BLOCKING ]")).isEqualTo(Verdict.holds("transparent"));
		assertThat(this.programs.check("OUTER JDBC: [ WRITE_BLOCKING ] RIVAL")).isEqualTo(Verdict.holds("returned"));
		assertThat(this.programs.check("OUTER JDBC: [ WRITE_BLOCKING ] REVOKE"))
			.isEqualTo(Verdict.holds("LockOutcomeUnknownException"));
	}

	@Test
	void cancellationInsideASavepointRestoresTheClaim() {
		// Spring rolls back the savepoint and its transaction concurrently
		for (int i = 0; i < 30; i++) {
			assertThat(this.programs.check("SAVEPOINT OLDER_RELEASE: [ WRITE_NEW CANCEL ]"))
				.isEqualTo(Verdict.holds("cancelled"));
		}
	}

}
