package org.lockspring.core;

import java.time.Duration;

import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.section.SimulatedCaller;

/** What one run is like: what its callers want, and what goes wrong. */
public final class SimulationConditions {

	private static final long MILLIS = LockSimulation.MILLIS;

	private static final long[] TTLS = { 20 * MILLIS, 200 * MILLIS, 1000 * MILLIS, 10_000 * MILLIS };

	private static final long CONTEST_DURATION = 1000 * MILLIS;

	private final LockSimulation simulation;

	/** Whether all processes want the lock all the time, so that their shares count. */
	final boolean contest;

	/** Whether some callers are readers. That is so with negative seeds. */
	final boolean readers;

	/**
	 * Whether many callers want a token for a short time, so that they get it in batches,
	 * and the faults happen among them.
	 */
	public final boolean rush;

	/** Whether nothing goes wrong. */
	final boolean calm;

	/** The ttl of most callers. */
	public final long ttl;

	/** The mode of most callers. */
	private final LockMode mode;

	/** How long a lease is renewed. */
	public final long maxHold;

	final long clientTimeout;

	final HandOverLimits handOver;

	/** Whether the store signals releases. */
	final boolean signals;

	/** The probability that a message gets lost. The others are like this one. */
	public final double losses;

	final double delays;

	final double repeats;

	public final double refusals;

	final double slowThreads;

	public final double cancels;

	public final double clockFaults;

	/** The probability that a process pauses after an event. */
	final double pauses;

	/** The probability that the store fails over while a batch of tokens is in use. */
	final double failovers;

	private int callers;

	private int started;

	SimulationConditions(LockSimulation simulation, long seed) {
		this.simulation = simulation;
		this.readers = seed < 0;
		this.contest = Math.abs(seed) % (this.readers ? 200 : 100) == 50;
		this.rush = seed > 0 && seed % 5 == 3;
		this.calm = this.contest || simulation.chance(0.3);
		this.ttl = this.contest ? 10_000 * MILLIS : TTLS[(int) simulation.between(0, TTLS.length)];
		this.maxHold = simulation.chance(0.2) ? this.ttl : 1000 * this.ttl;
		this.mode = (!this.rush && simulation.chance(0.5)) ? LockMode.EFFICIENCY : LockMode.CORRECTNESS;
		this.clientTimeout = simulation.between(50, 500) * MILLIS;
		this.handOver = (this.contest || simulation.chance(0.5)) ? HandOverLimits.DEFAULT
				: new HandOverLimits(true, 10, Duration.ofNanos(10 * this.ttl));
		this.signals = this.contest || simulation.chance(0.8);
		this.losses = faults(0.3);
		this.delays = faults(0.3);
		this.repeats = faults(0.05);
		this.refusals = faults(0.02);
		this.slowThreads = faults(0.1);
		this.clockFaults = faults(0.1);
		this.pauses = faults(0.05);
		this.failovers = (this.rush && !this.calm) ? 0.3 : 0;
		this.cancels = this.contest ? 0 : 0.1;
	}

	/** Return the probability of a fault. Half of the runs do without it. */
	private double faults(double max) {
		return (!this.calm && this.simulation.chance(0.5)) ? max * this.simulation.random() : 0;
	}

	/** Return whether the store receives each request in time. */
	boolean isReliable() {
		return this.losses == 0 && this.delays == 0;
	}

	/** Return whether the lease of a caller is renewed until the caller leaves. */
	boolean isRenewed(SimulatedCaller caller) {
		return caller.request().autoRenew() && this.maxHold > this.ttl;
	}

	/** Start the processes, and plan what goes wrong. */
	void begin() {
		for (long i = this.simulation.between((this.contest || this.rush) ? 2 : 1, 5); i > 0; i--) {
			startProcess();
		}
		if (!this.calm) {
			for (long i = this.simulation.between(0, 4) + (this.rush ? 2 : 0); i > 0; i--) {
				this.simulation.after(this.simulation.between(0, (this.rush ? 30 : 2000) * MILLIS), this::fail);
			}
		}
	}

	private void startProcess() {
		SimulatedProcess process = new SimulatedProcess(this.simulation, "P" + ++this.started);
		this.simulation.processes().add(process);
		for (long i = this.contest ? 4 : this.simulation.between(1, this.rush ? 9 : 5); i > 0; i--) {
			int calls = this.contest ? Integer.MAX_VALUE : (int) this.simulation.between(1, 5);
			process.after(this.simulation.between(0, 5 * MILLIS), () -> call(process, calls));
		}
	}

	/** Let a thread call a locked method several times. */
	private void call(SimulatedProcess process, int calls) {
		if (calls == 0 || (this.contest && this.simulation.now() > CONTEST_DURATION)) {
			return;
		}
		new SimulatedCaller(this.simulation, process, "call" + ++this.callers, request(), () -> {
			long pause = this.contest ? 0
					: this.simulation.between(0, (this.rush || this.simulation.chance(0.5)) ? MILLIS : this.ttl);
			process.after(pause, () -> call(process, calls - 1));
		}).enter();
	}

	/** Let a process or the store fail. */
	private void fail() {
		SimulatedProcess process = this.simulation.processes()
			.get((int) this.simulation.between(0, this.simulation.processes().size()));
		long duration = this.simulation.between(MILLIS, 2 * this.ttl);
		switch ((int) this.simulation.between(0, 8)) {
			case 0 -> process.pause(duration, false);
			case 1 -> process.pause(duration, true);
			case 2 -> this.simulation.store.restart(duration, true);
			case 3 -> this.simulation.store.restart(duration, false);
			case 4, 5 -> this.simulation.store.failOver();
			case 6 -> this.simulation.processes().forEach(SimulatedProcess::revoke);
			default -> {
				process.crash();
				this.simulation.processes().remove(process);
				startProcess();
			}
		}
	}

	private LockRequest request() {
		double usual = this.rush ? 0.95 : 0.8;
		LockMode other = this.simulation.chance(0.5) ? LockMode.EFFICIENCY : LockMode.CORRECTNESS;
		LockRequest request = LockRequest.of("lock")
			.withMode((this.contest || this.simulation.chance(usual)) ? this.mode : other)
			.withMaxHold(Duration.ofNanos(this.maxHold));
		// In a contest, the readers never leave the lock free by themselves
		if (this.readers && (this.contest ? this.callers % 1000 != 20 : this.simulation.chance(0.65))) {
			request = request.withMode(LockMode.EFFICIENCY).withShared(true);
		}
		if (this.contest) {
			return request.withTtl(Duration.ofNanos(this.ttl)).withWaitTime(Duration.ofMinutes(1));
		}
		Duration ttl = this.simulation.chance(usual) ? Duration.ofNanos(this.ttl) : otherTtl();
		long wait = this.simulation.chance(0.2) ? 0 : this.simulation.between(0, 3 * this.ttl);
		long minHold = this.simulation.chance(usual) ? 0 : this.simulation.between(0, ttl.toNanos());
		return request.withTtl(ttl)
			.withWaitTime(Duration.ofNanos(wait))
			.withMinHold(Duration.ofNanos(minHold))
			.withAutoRenew(this.simulation.chance(0.7));
	}

	public Duration otherTtl() {
		return Duration.ofNanos(this.simulation.chance(0.5) ? this.ttl / 2 : 4 * this.ttl);
	}

	/** Return how long a critical section takes. Few take longer than the ttl. */
	public long sectionLength() {
		if (this.contest) {
			return this.simulation.between(MILLIS / 2, 2 * MILLIS);
		}
		if (this.rush && this.simulation.chance(0.95)) {
			return this.simulation.between(0, 2 * MILLIS);
		}
		return this.simulation.between(0, this.simulation.chance(0.3) ? 4 * this.ttl : this.ttl / 10);
	}

}
