package org.lockspring.laws;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

import org.lockspring.testing.Repetitions;

import org.springframework.core.NestedExceptionUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Searches a family of programs for violations, and shrinks them. The system properties
 * {@code laws.seed} and {@code laws.programs} select other and more programs.
 */
record ProgramSearch<S extends Enum<S>>(ProgramFamily<S> family) {

	/** A pair of values counts as valid if one of this many valid programs has it. */
	private static final int CANDIDATES = 20_000;

	/**
	 * Check programs that cover every valid pair of values, then random ones. H2 and
	 * MariaDB would repeat those of PostgreSQL and MySQL, so they search only on request.
	 * @param programs how many a full run checks at least
	 * @return the number of programs with each verdict
	 */
	Map<String, Integer> assertLawsHold(Database database, int programs) {
		assumeTrue(
				database == Database.POSTGRESQL || database == Database.MYSQL || Repetitions.isFull()
						|| Integer.getInteger("laws.programs") != null,
				"Only with -Dtest.full=true or -Dlaws.programs");
		long seed = Repetitions.seed("laws.seed", 1);
		Random random = new Random(seed);
		List<Program<S>> selected = coverPairs(generate(random).limit(CANDIDATES).toList());
		generate(random)
			.limit(Math.max(0, Repetitions.count("laws.programs", programs / 8, programs) - selected.size()))
			.forEach(selected::add);
		return assertAllHold(seed, selected);
	}

	/**
	 * Select programs that together have every pair. Preferring those with many new pairs
	 * needs fewer of them, so a full run does without.
	 */
	private List<Program<S>> coverPairs(List<Program<S>> candidates) {
		Set<List<Enum<?>>> covered = new HashSet<>();
		List<Program<S>> selected = new ArrayList<>();
		for (int wanted = Repetitions.count(32, 1); wanted > 0; wanted /= 2) {
			for (Program<S> program : (wanted > 1) ? candidates.subList(0, CANDIDATES / 10) : candidates) {
				if (program.pairs().stream().filter((pair) -> !covered.contains(pair)).count() >= wanted) {
					covered.addAll(program.pairs());
					selected.add(program);
				}
			}
		}
		return selected;
	}

	/**
	 * Check only random programs, if they are too slow to cover every pair.
	 * @return the number of programs with each verdict
	 */
	Map<String, Integer> assertLawsHoldInSample(long seed, int programs) {
		return assertAllHold(seed, generate(new Random(seed)).limit(programs).toList());
	}

	private Map<String, Integer> assertAllHold(long seed, List<Program<S>> selected) {
		long pairs = selected.stream().flatMap((program) -> program.pairs().stream()).distinct().count();
		Map<String, Integer> counts = new TreeMap<>();
		Set<String> violations = new TreeSet<>();
		int shrinks = Integer.getInteger("laws.shrinks", 5);
		for (Program<S> program : selected) {
			Verdict verdict = check(program);
			counts.merge(verdict.label(), 1, Integer::sum);
			if (verdict.violated()) {
				// A long run shows its findings before it ends
				System.out.println("Shrinking " + program + ": " + verdict);
				String violation = shrink(program, verdict);
				System.out.println(violation);
				violations.add(violation);
				if (--shrinks <= 0) {
					break;
				}
			}
		}
		String report = "Laws: %s, seed %d, %d of %d programs, %d pairs: %s".formatted(this.family, seed,
				counts.values().stream().mapToInt(Integer::intValue).sum(), selected.size(), pairs, counts);
		System.out.println(report);
		assertThat(violations).withFailMessage(() -> report + "\n" + String.join("\n", violations)).isEmpty();
		return counts;
	}

	private Stream<Program<S>> generate(Random random) {
		return Stream.generate(() -> {
			List<Enum<?>> settings = new ArrayList<>();
			for (Class<? extends Enum<?>> dimension : this.family.dimensions()) {
				Enum<?>[] values = dimension.getEnumConstants();
				settings.add(values[random.nextInt(values.length)]);
			}
			return this.family.generate(settings, random);
		}).filter(this.family::isValid);
	}

	private Verdict check(Program<S> program) {
		try {
			return this.family.check(program);
		}
		catch (RuntimeException ex) {
			throw new AssertionError("The interpreter failed on %s with %s".formatted(program,
					NestedExceptionUtils.getMostSpecificCause(ex)), ex);
		}
	}

	private String shrink(Program<S> program, Verdict verdict) {
		for (Program<S> simpler : program.simpler()) {
			if (this.family.isValid(simpler)) {
				Verdict found = check(simpler);
				if (found.violated() && found.label().equals(verdict.label())) {
					return shrink(simpler, found);
				}
			}
		}
		return "%s violates %s: %s".formatted(program, verdict.label(), verdict.detail());
	}

}
