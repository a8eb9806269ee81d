package org.lockspring.faults.checker;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

import org.jspecify.annotations.Nullable;
import org.lockspring.faults.history.History;
import org.lockspring.faults.history.History.Holding;
import org.lockspring.faults.workload.Readers;

/**
 * Checks who held a lock when.
 */
public final class Holders {

	private Holders() {
	}

	/**
	 * Whoever stalls past the end of his lease runs beside the next holder; no lock can
	 * prevent that. But he then no longer believes to hold it.
	 */
	static List<String> oneValid(History history) {
		List<String> violations = new ArrayList<>();
		history.holdings()
			.forEach((key, holdings) -> overlaps(holdings.stream().filter((holding) -> holding.held().valid()).toList(),
					(first, second) -> violations.add("'%s' was held by %s, and %s got it %.1f ms before that ended"
						.formatted(key, first.operation().id(), second.operation().id(),
								(first.left() - second.granted()) / 1e6))));
		return violations;
	}

	/**
	 * Count bodies that began while another one of the same key ran, valid or not.
	 * @param history all that is known of a run
	 * @return how many
	 */
	public static int duplicates(History history) {
		int[] count = { 0 };
		history.holdings().values().forEach((holdings) -> overlaps(holdings, (first, second) -> count[0]++));
		return count[0];
	}

	/**
	 * A lock was granted after it was asked for, and before the body began. A worker may
	 * stall in between, so two grants can be in another order than their bodies. Clocks
	 * that run apart have the allowance that a lease gives them.
	 */
	static List<String> minHold(History history) {
		long shortest = history.minHold().toNanos() * 99 / 100 - 2_000_000;
		List<Holding> runs = sorted(history.holdings()
			.values()
			.stream()
			.flatMap(List::stream)
			.filter((holding) -> holding.operation().workload().equals("job"))
			.toList());
		List<String> violations = new ArrayList<>();
		for (int i = 0; i < runs.size(); i++) {
			Holding run = runs.get(i);
			for (Holding earlier : runs.subList(0, i)) {
				long longest = Math.max(run.granted() - earlier.operation().start(),
						earlier.granted() - run.operation().start());
				if (longest < shortest) {
					violations.add(String.format(Locale.ROOT, "%s ran at most %.1f ms after %s", run.operation().id(),
							longest / 1e6, earlier.operation().id()));
				}
			}
		}
		return violations;
	}

	/** Readers may overlap each other, but no writer. */
	private static void overlaps(List<Holding> holdings, Overlap found) {
		@Nullable Holding longest = null;
		@Nullable Holding longestWriter = null;
		for (Holding holding : sorted(holdings)) {
			boolean reader = holding.operation().workload().equals(Readers.NAME);
			Holding rival = reader ? longestWriter : longest;
			if (rival != null && holding.granted() < rival.left()) {
				found.add(rival, holding);
			}
			longest = lastToLeave(longest, holding);
			longestWriter = reader ? longestWriter : lastToLeave(longestWriter, holding);
		}
	}

	private static Holding lastToLeave(@Nullable Holding one, Holding other) {
		return (one == null || other.left() > one.left()) ? other : one;
	}

	private static List<Holding> sorted(List<Holding> holdings) {
		return holdings.stream().sorted(Comparator.comparingLong(Holding::granted)).toList();
	}

	private interface Overlap {

		void add(Holding first, Holding second);

	}

}
