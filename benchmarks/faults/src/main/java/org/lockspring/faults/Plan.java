package org.lockspring.faults;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

import org.lockspring.faults.matrix.Backend;
import org.lockspring.faults.matrix.Cell;
import org.lockspring.faults.matrix.Expectations;
import org.lockspring.faults.matrix.Kind;
import org.lockspring.faults.nemesis.Nemesis;
import org.lockspring.faults.nemesis.Schedule;

/**
 * Which runs there will be, and for how long each has faults; computed from the settings
 * alone.
 *
 * @param cells the runs, by store
 * @param length how long each has faults
 * @param isSelection whether there was no time for all
 */
record Plan(List<Cell> cells, Duration length, boolean isSelection) {

	private static final Duration SHORTEST = Duration.ofMillis(4500);

	/** What a run takes besides its faults: recovery, rest, checks. */
	private static final Duration AROUND = Duration.ofMillis(3500);

	private static final Duration START_OF_A_STORE = Duration.ofSeconds(8);

	static Plan of(Settings settings) {
		List<Cell> all = RunFilter.matching(settings.only());
		Duration fixed = settings.length();
		if (fixed != null) {
			return new Plan(RunOrder.of(all, settings.seed()), fixed, false);
		}
		Duration length = length(settings.duration(), all);
		if (length.compareTo(SHORTEST) >= 0) {
			return new Plan(RunOrder.of(all, settings.seed()), length, false);
		}
		if (!settings.only().isBlank()) {
			// A selection could drop the very runs that were asked for
			return new Plan(RunOrder.of(all, settings.seed()), SHORTEST, false);
		}
		List<Cell> selection = select(all, new Random(settings.seed()));
		Duration longer = length(settings.duration(), selection);
		return new Plan(RunOrder.of(selection, settings.seed()), (longer.compareTo(SHORTEST) < 0) ? SHORTEST : longer,
				true);
	}

	private static Duration length(Duration total, Collection<Cell> cells) {
		long stores = cells.stream().map(Cell::backend).distinct().count();
		// The last quarter is for repeated controls, and for a machine that is slower
		Duration planned = total.multipliedBy(3).dividedBy(4);
		return planned.minus(START_OF_A_STORE.multipliedBy(stores)).dividedBy(Math.max(1, cells.size())).minus(AROUND);
	}

	/** Every store, every kind of faults, every control. */
	private static List<Cell> select(List<Cell> all, Random random) {
		Map<Nemesis, List<Cell>> choices = new HashMap<>();
		Set<Cell> selection = new HashSet<>();
		for (Cell cell : all) {
			if (cell.kind() == Kind.CONTROL) {
				selection.add(cell);
			}
			else if (cell.kind() == Kind.CORRECTNESS) {
				choices.computeIfAbsent(cell.nemesis(), (nemesis) -> new ArrayList<>()).add(cell);
			}
		}
		Map<Backend, Integer> taken = new HashMap<>();
		for (Nemesis nemesis : EnumSet.allOf(Nemesis.class)) {
			List<Cell> candidates = choices.getOrDefault(nemesis, new ArrayList<>());
			Collections.shuffle(candidates, random);
			// The store that had the fewest so far, and can suffer the fewest
			candidates.stream()
				.min(Comparator.comparingInt((Cell cell) -> taken.getOrDefault(cell.backend(), 0))
					.thenComparingInt((cell) -> cell.backend().nemeses().size()))
				.ifPresent((cell) -> {
					selection.add(cell);
					taken.merge(cell.backend(), 1, Integer::sum);
				});
		}
		// Stores that share few kinds of faults may have got none
		List<Cell> shuffled = new ArrayList<>(all);
		Collections.shuffle(shuffled, random);
		for (Cell cell : shuffled) {
			if (selection.stream().noneMatch((selected) -> selected.backend() == cell.backend())) {
				selection.add(cell);
			}
		}
		return all.stream().filter(selection::contains).toList();
	}

	/** Repeats are short, so that a control can use up its attempts within the budget. */
	Duration lengthOf(int attempt) {
		return (attempt > 1) ? SHORTEST : this.length;
	}

	Schedule schedule(Cell cell, int attempt, long seed) {
		List<Nemesis> combined = cell.backend()
			.nemeses()
			.stream()
			// A worker that is killed or paused could not show that it reconnects
			.filter((nemesis) -> nemesis != Nemesis.COMBINED && nemesis != Nemesis.SILENT_CONNECTIONS
					&& Expectations.of(cell.backend(), nemesis).broken().isEmpty())
			.toList();
		return Schedule.of(seed, cell.name(), cell.nemesis(), combined, lengthOf(attempt));
	}

}
