package org.lockspring.faults;

import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.lockspring.faults.history.Outcome;
import org.lockspring.faults.matrix.Cell;
import org.lockspring.faults.matrix.Kind;
import org.lockspring.faults.matrix.Result;

/**
 * The state of each planned run. Thread-safe, because a stuck campaign is reported by
 * another thread.
 */
final class Progress {

	/** Some mistakes only show if a fault hits the right moment. */
	static final int MAX_ATTEMPTS = 40;

	private final List<Cell> planned;

	private final Map<Cell, Integer> attempts = new HashMap<>();

	private final Map<Cell, Result> results = new LinkedHashMap<>();

	Progress(List<Cell> planned) {
		this.planned = List.copyOf(planned);
	}

	static boolean isFinal(Result result, int attempt) {
		return result.cell().kind() != Kind.CONTROL || result.isExpected() || attempt >= MAX_ATTEMPTS;
	}

	synchronized void add(Result result) {
		if (isFinal(result, this.attempts.merge(result.cell(), 1, Integer::sum))) {
			this.results.put(result.cell(), result);
		}
	}

	synchronized int attempts(Cell cell) {
		return this.attempts.getOrDefault(cell, 0);
	}

	synchronized List<Result> results() {
		return List.copyOf(this.results.values());
	}

	/** The runs without a final result, in the planned order. */
	synchronized List<Cell> pending() {
		return this.planned.stream().filter((cell) -> !this.results.containsKey(cell)).toList();
	}

	/**
	 * The kinds of run that still need one meaningful result before the campaign can
	 * pass. Kinds that are only reported count if nothing else is planned.
	 */
	synchronized Set<Kind> unchecked() {
		Set<Kind> kinds = EnumSet.noneOf(Kind.class);
		this.planned.forEach((cell) -> kinds.add(cell.kind()));
		if (kinds.contains(Kind.CORRECTNESS) || kinds.contains(Kind.CONTROL)) {
			kinds.retainAll(EnumSet.of(Kind.CORRECTNESS, Kind.CONTROL));
		}
		this.results.values()
			.stream()
			.filter(Progress::isMeaningful)
			.forEach((result) -> kinds.remove(result.cell().kind()));
		return kinds;
	}

	/** An empty history satisfies every checker. */
	static boolean isMeaningful(Result result) {
		boolean hit = result.cell().nemesis().needsTakeover() ? !result.takeovers().isEmpty() : result.faults() > 0;
		return !result.broken().isEmpty() || (hit && result.count(Outcome.OK) > 0);
	}

}
