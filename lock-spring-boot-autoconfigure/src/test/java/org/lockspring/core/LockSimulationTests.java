package org.lockspring.core;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.testing.Repetitions;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

/**
 * Checks the {@linkplain SimulationRules guarantees of a lock} in simulated runs, in
 * which requests get lost, processes pause, and clocks drift. A failure shows the history
 * of the run. {@code -Dsimulation.seed=42} repeats one run, and
 * {@code -Dsimulation.runs=1000000} simulates that many. Runs with negative seeds have
 * readers.
 */
@Tag("extended")
class LockSimulationTests {

	/** Enough to find every planted defect. */
	private static final int ALL_RUNS = 5000;

	private static final int ALL_RUNS_WITH_READERS = 1000;

	/** {@link #findsDefect} adds the runs that reveal the planted defects. */
	private static final long RUNS = Repetitions.count(400, ALL_RUNS);

	private static final long RUNS_WITH_READERS = Repetitions.count(80, ALL_RUNS_WITH_READERS);

	private static final long OFFSET = Repetitions.seed(0) * RUNS;

	private static final Logger engine = (Logger) LoggerFactory.getLogger(LockTemplate.class.getPackageName());

	/** The faults cause thousands of warnings. */
	@BeforeAll
	static void silenceTheEngine() {
		engine.setLevel(Level.ERROR);
	}

	@AfterAll
	static void restoreTheLog() {
		engine.setLevel(null);
	}

	@Test
	void keepsTheRules() {
		Long only = Long.getLong("simulation.seed");
		long first = (only != null) ? only : OFFSET + 1;
		long runs = (only != null) ? 1 : Long.getLong("simulation.runs", RUNS);
		for (long run = 0; run < runs; run++) {
			assertThat(LockSimulation.run(first + run)).isEmpty();
		}
	}

	@Test
	void keepsTheRulesWithReaders() {
		for (long run = 1; run <= Long.getLong("simulation.runs", RUNS_WITH_READERS); run++) {
			assertThat(LockSimulation.run(-OFFSET - run)).isEmpty();
		}
	}

	@Test
	void seedDeterminesTheRun() {
		int last = Repetitions.count(3, 20);
		for (long seed = -last; seed <= last; seed++) {
			assertThat(LockSimulation.history(seed)).isEqualTo(LockSimulation.history(seed)).contains("Enter(call1");
		}
	}

	@Test
	void diagramInTheDocumentationShowsEveryChangeOfState() throws IOException {
		Set<String> seen = LongStream.rangeClosed(-40, Repetitions.isFull() ? 2000 : 400)
			.mapToObj(LockSimulation::transitions)
			.flatMap(Set::stream)
			.collect(Collectors.toSet());
		// Single letters belong to another diagram of the page
		Set<String> drawn = Pattern.compile("\\b[A-Z]{2,} --> [A-Z]{2,}\\b")
			.matcher(Files.readString(Path.of("../docs/internals/architecture.md")))
			.results()
			.map(MatchResult::group)
			.collect(Collectors.toSet());
		assertThat(drawn).isEqualTo(seen);
	}

	@ParameterizedTest
	@EnumSource
	@Tag("slow")
	void findsDefect(PlantedDefect defect) throws Exception {
		LongFunction<Optional<String>> simulation = new DefectiveClasses(defect).simulation();
		LongStream seeds = defect.name().contains("READER")
				? LongStream.rangeClosed(1, ALL_RUNS_WITH_READERS).map((run) -> -run)
				: LongStream.rangeClosed(1, ALL_RUNS);
		for (long seed : LongStream.concat(LongStream.of(defect.seed()), seeds).toArray()) {
			Optional<String> violation = simulation.apply(seed);
			if (violation.isPresent()) {
				assertThat(LockSimulation.run(seed)).as("the same run without the defect").isEmpty();
				System.out.println(defect + ": " + violation.get().lines().findFirst().get());
				return;
			}
		}
		fail("No run violates a rule");
	}

}
