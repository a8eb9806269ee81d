package org.lockspring.faults;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

import org.lockspring.faults.checker.Takeover;
import org.lockspring.faults.history.Injected;
import org.lockspring.faults.history.Operation;
import org.lockspring.faults.history.Outcome;
import org.lockspring.faults.matrix.Cell;
import org.lockspring.faults.matrix.Kind;
import org.lockspring.faults.matrix.Result;

/** A campaign whose startups and runs only advance a virtual clock. */
final class VirtualCampaign {

	private static final Takeover TAKEOVER = new Takeover(new Injected("fault", 0, 1, "w"),
			Operation.begin("a", "w", "counter", List.of("k")), "k", Duration.ZERO);

	/** The runs after each start of a backend. */
	final List<List<Cell>> turns = new ArrayList<>();

	final Budget budget;

	final Progress progress;

	private final Plan plan;

	Duration startup = Duration.ofSeconds(8);

	Duration recovery = Duration.ofSeconds(3);

	Predicate<Cell> breaksPromise = (cell) -> cell.kind() == Kind.CONTROL;

	int successes = 100;

	/** About to overflow, as {@link System#nanoTime()} may be. */
	private long now = Long.MAX_VALUE - 1;

	VirtualCampaign(int seconds, long seed, String only) {
		Settings settings = new Settings(Duration.ofSeconds(seconds), null, seed, only, Path.of("unused"));
		this.plan = Plan.of(settings);
		this.budget = new Budget(settings.duration(), () -> this.now);
		this.progress = new Progress(this.plan.cells());
	}

	Summary run() {
		new Scheduler(this.plan, this.budget, this.progress, (backend, runs) -> {
			this.now += this.startup.toNanos();
			this.turns.add(new ArrayList<>());
			runs.accept(this::result);
		}).run();
		return new Summary(this.progress, true, true);
	}

	private Result result(Cell cell, int attempt) {
		this.turns.get(this.turns.size() - 1).add(cell);
		this.now += this.plan.lengthOf(attempt).plus(this.recovery).toNanos();
		return new Result(cell, 100, Map.of(Outcome.OK, this.successes), 1, 0, 0,
				this.breaksPromise.test(cell) ? Map.of(cell.promised().iterator().next(), List.of("found")) : Map.of(),
				List.of(TAKEOVER));
	}

	List<Cell> runs() {
		return this.turns.stream().flatMap(List::stream).toList();
	}

}
