package org.lockspring.core;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongFunction;

import org.lockspring.core.internal.queue.SimulatedStore;
import org.lockspring.core.internal.queue.SimulationHistory;

/**
 * One simulated run: a store, up to four processes that want the same lock, and a network
 * between them. The processes run the real engine, from {@code Sections} down to the
 * interface of the backend. Time is a number of nanoseconds, and one seed determines
 * everything that happens.
 */
public final class LockSimulation {

	public static final long MILLIS = 1_000_000;

	/** A run ends long before, unless two parts of it answer each other forever. */
	private static final int MAX_ACTIONS = 2_000_000;

	private final PriorityQueue<Action> actions = new PriorityQueue<>(
			Comparator.comparingLong(Action::time).thenComparingLong(Action::number));

	private final long seed;

	private final SplittableRandom random;

	private final List<SimulatedProcess> processes = new ArrayList<>();

	/** For the origins of the clocks, which must not influence a run. */
	public final SplittableRandom origins;

	public final SimulationHistory history;

	public final SimulationConditions conditions;

	public final SimulatedNetwork network;

	final SimulatedStore store;

	public final SimulationRules rules;

	public final Set<String> transitions = new HashSet<>();

	private long now;

	private long count;

	private LockSimulation(long seed, SimulationHistory history) {
		this.seed = seed;
		this.random = new SplittableRandom(seed);
		this.origins = new SplittableRandom(~seed);
		this.history = history;
		this.conditions = new SimulationConditions(this, seed);
		this.network = new SimulatedNetwork(this);
		this.store = new SimulatedStore(this);
		this.rules = new SimulationRules(this);
	}

	/**
	 * Simulate one run.
	 * @return the violated rule and the history of the run; empty if all rules hold
	 */
	static Optional<String> run(long seed) {
		// Writing a history takes time: only a run with a violation is repeated for it
		return new LockSimulation(seed, new SimulationHistory(false)).run()
			.map((violation) -> new LockSimulation(seed, new SimulationHistory(true)).run().orElse(violation));
	}

	static String history(long seed) {
		LockSimulation simulation = new LockSimulation(seed, new SimulationHistory(true));
		simulation.run();
		return simulation.history.toString();
	}

	/** Return the changes of state in one run, as a diagram writes them. */
	static Set<String> transitions(long seed) {
		LockSimulation simulation = new LockSimulation(seed, new SimulationHistory(false));
		simulation.run();
		return simulation.transitions;
	}

	private Optional<String> run() {
		try {
			this.conditions.begin();
			while (!this.actions.isEmpty() && this.rules.violation() == null) {
				Action action = this.actions.remove();
				this.now = action.time();
				action.task().run();
				this.rules.check();
				this.rules.require(this.count < MAX_ACTIONS, "The processes come to rest");
			}
			this.rules.checkEnd();
		}
		catch (RuntimeException ex) {
			this.rules.require(false, "%s at %s", ex, ex.getStackTrace()[0]);
		}
		return Optional.ofNullable(this.rules.violation())
			.map((rule) -> "Seed %d violates a rule at %.3f ms: %s%n%s".formatted(this.seed, (double) this.now / MILLIS,
					rule, this.history));
	}

	public long now() {
		return this.now;
	}

	/** Do something after a number of nanoseconds. */
	public void after(long delay, Runnable task) {
		this.actions.add(new Action(this.now + delay, this.count++, task));
	}

	public boolean chance(double probability) {
		return this.random.nextDouble() < probability;
	}

	public long between(long min, long max) {
		return min + (long) (this.random.nextDouble() * (max - min));
	}

	public double random() {
		return this.random.nextDouble();
	}

	/** Return the processes that run. */
	List<SimulatedProcess> processes() {
		return this.processes;
	}

	private record Action(long time, long number, Runnable task) {
	}

	/**
	 * Lets another class loader simulate a run, without its history, through types of the
	 * JDK only.
	 */
	static final class Runner implements LongFunction<Optional<String>> {

		@Override
		public Optional<String> apply(long seed) {
			return new LockSimulation(seed, new SimulationHistory(false)).run();
		}

	}

}
