package org.lockspring.core.internal.queue;

import java.util.SplittableRandom;

import org.lockspring.core.LockSimulation;

/** The monotonic clock of one process, which may run slower or faster than others. */
public final class SimulatedClock {

	private final LockSimulation simulation;

	private final double rate;

	/** Converts the clock for the engine, as in a real process. */
	private final SystemScheduler engine;

	private boolean faulty;

	/** What the clock showed at {@link #since}. */
	private long start;

	private long since;

	public SimulatedClock(LockSimulation simulation) {
		this.simulation = simulation;
		this.since = simulation.now();
		this.faulty = simulation.chance(simulation.conditions.clockFaults);
		// The validity of a lease allows for one percent
		this.rate = this.faulty ? 0.7 + 0.2 * simulation.random() : 0.99 + 0.02 * simulation.random();
		// A process of any age up to 18 years, whose nanoTime often wraps during the run
		SplittableRandom origins = simulation.origins;
		long uptime = origins.nextLong(1L << origins.nextInt(20, 60));
		this.start = (origins.nextBoolean() ? Long.MAX_VALUE - origins.nextLong(simulation.conditions.ttl)
				: origins.nextLong()) - uptime;
		this.engine = new SystemScheduler(this::nanoTime);
		this.start += uptime;
	}

	public long now() {
		return this.engine.now();
	}

	private long nanoTime() {
		return this.start + (long) (Math.max(0, this.simulation.now() - this.since) * this.rate);
	}

	/** Return how long it really takes until this clock has advanced by a duration. */
	public long realDuration(long duration) {
		return (long) (duration / this.rate);
	}

	/** Show the same time for a while, as if a virtual machine is suspended. */
	public void standStill(long duration) {
		this.start = nanoTime();
		this.since = this.simulation.now() + duration;
		this.faulty = true;
	}

	/** Return whether the clock has a fault that no lock can cope with. */
	public boolean isFaulty() {
		return this.faulty;
	}

}
