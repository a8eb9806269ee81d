package org.lockspring.faults;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

import org.lockspring.faults.matrix.Backend;
import org.lockspring.faults.matrix.Cell;
import org.lockspring.faults.matrix.Kind;
import org.lockspring.faults.nemesis.Nemesis;

/**
 * Spends the budget on the planned runs. Backends take turns, because each start is
 * expensive. A run is never cut short, since that would hide a deadlock.
 */
final class Scheduler {

	private final Plan plan;

	private final Budget budget;

	private final Progress progress;

	private final Testbed testbed;

	private Duration lastStartup = Duration.ZERO;

	Scheduler(Plan plan, Budget budget, Progress progress, Testbed testbed) {
		this.plan = plan;
		this.budget = budget;
		this.progress = progress;
		this.testbed = testbed;
	}

	void run() {
		for (List<Backend> round = backends(); !round.isEmpty(); round = backends()) {
			for (int i = 0; i < round.size(); i++) {
				if (backends().contains(round.get(i))) {
					takeTurn(round.get(i), share(round.get(i), round.subList(i, round.size())));
				}
			}
		}
	}

	/** The backends that are worth starting. */
	private List<Backend> backends() {
		return this.progress.pending()
			.stream()
			.filter((cell) -> isRequired(cell) || this.budget.allows(this.lastStartup.plus(length(cell))))
			.map(Cell::backend)
			.distinct()
			.toList();
	}

	private Duration share(Backend backend, List<Backend> waiting) {
		return this.budget.left()
			.multipliedBy(pending(backend).count())
			.dividedBy(waiting.stream().flatMap(this::pending).count());
	}

	private void takeTurn(Backend backend, Duration share) {
		Duration start = this.budget.used();
		try {
			this.testbed.use(backend, (runner) -> {
				this.lastStartup = this.budget.used().minus(start);
				// Spend at least as long on the runs as on the startup
				runUntil(start.plus(Collections.max(List.of(share, this.lastStartup.multipliedBy(2)))), backend,
						runner);
			});
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private void runUntil(Duration end, Backend backend, Testbed.Runner runner) throws Exception {
		Optional<Cell> next = next(backend, true);
		while (next.isPresent()) {
			Cell cell = next.get();
			this.progress.add(runner.run(cell, this.progress.attempts(cell) + 1));
			next = needsRestart(cell) ? Optional.empty() : next(backend, this.budget.used().compareTo(end) < 0);
		}
	}

	private Optional<Cell> next(Backend backend, boolean hasShareLeft) {
		return pending(backend).filter((cell) -> isRequired(cell) || (hasShareLeft && this.budget.allows(length(cell))))
			.min(Comparator.comparing(Scheduler::needsRestart).thenComparingInt(this.progress::attempts));
	}

	/** Workers may refuse the tokens of a store that has lost its data. */
	private static boolean needsRestart(Cell cell) {
		return cell.kind() == Kind.CORRECTNESS && cell.nemesis() == Nemesis.STORE_EMPTY;
	}

	/** Such a run ignores the budget, or a slow machine would fail the campaign. */
	private boolean isRequired(Cell cell) {
		return this.progress.unchecked().contains(cell.kind());
	}

	private Duration length(Cell cell) {
		return this.plan.lengthOf(this.progress.attempts(cell) + 1);
	}

	private Stream<Cell> pending(Backend backend) {
		return this.progress.pending().stream().filter((cell) -> cell.backend() == backend);
	}

}
