package org.lockspring.core;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.core.internal.lease.LockEngine;
import org.lockspring.core.internal.queue.Effect;
import org.lockspring.core.internal.queue.Event;
import org.lockspring.core.internal.queue.Hold;
import org.lockspring.core.internal.queue.Holder;
import org.lockspring.core.internal.queue.LockCoordinator;
import org.lockspring.core.internal.queue.LockScheduler;
import org.lockspring.core.internal.queue.LockStateMachine;
import org.lockspring.core.internal.queue.Owners;
import org.lockspring.core.internal.queue.Rules;
import org.lockspring.core.internal.queue.SimulatedClock;
import org.lockspring.core.internal.queue.SimulatedStore;
import org.lockspring.core.internal.queue.WatchedLine;
import org.lockspring.core.internal.section.Sections;
import org.lockspring.core.internal.section.SimulatedCaller;
import org.lockspring.internal.report.Reporter;

/**
 * One process, which runs the real engine. It provides the clock, the timer and the
 * threads, and watches what the line of the lock decides.
 */
public final class SimulatedProcess implements LockScheduler {

	private static final LockSettings SETTINGS = new LockSettings("app");

	private static final StoredNames NAMES = new StoredNames("app");

	@SuppressWarnings("StaticAssignmentOfThrowable") // stack traces slow the runs down
	private static final IllegalStateException REVOKED = new IllegalStateException("revoked");

	private final LockSimulation simulation;

	private final String name;

	/** Whether it asks for each token, as the released versions do. */
	final boolean released;

	public final SimulatedBackend backend;

	public final Sections sections;

	/** The latest line with a queue. The engine forgets a line that is idle. */
	public LockStateMachine line;

	/** The line of each reader that was granted the lock. */
	private final Map<Holder, LockStateMachine> readers = new HashMap<>();

	private final Map<String, SimulatedCaller> callers = new HashMap<>();

	private final SimulatedClock clock;

	private int owners;

	/** The latest request for the lock. */
	private Effect.@Nullable Acquire asked;

	/** The owner of the entry that a caller holds or has held last. */
	private String held = "";

	/** The owners whose entries are being released. */
	private final Set<String> releasing = new HashSet<>();

	private boolean running = true;

	private long pausedUntil;

	private long pausedTime;

	SimulatedProcess(LockSimulation simulation, String name) {
		this.simulation = simulation;
		this.name = name;
		this.clock = new SimulatedClock(simulation);
		this.released = simulation.chance(0.25);
		this.backend = new SimulatedBackend(simulation, this);
		Rules rules = new Rules(simulation.conditions.handOver.forQueues(), this::newOwner, Owners::holder,
				simulation::random, this.backend.supportsTokenBatches());
		this.line = new LockStateMachine("unused", rules);
		LockCoordinator lines = new LockCoordinator(new LockBackends(this.backend, this.backend), NAMES,
				(lock) -> new WatchedLine(lock, rules, simulation, this), this, this);
		this.sections = new Sections(new LockEngine(lines, this, SETTINGS, List.of(), (event) -> {
		}, new Reporter()));
	}

	private String newOwner() {
		return this.name + "." + ++this.owners;
	}

	public void add(SimulatedCaller caller) {
		this.callers.put(caller.request().caller(), caller);
	}

	public SimulatedCaller caller(Holder holder) {
		return this.callers.get(holder.request().caller());
	}

	// Time

	@Override
	public long now() {
		return this.clock.now();
	}

	@Override
	public void execute(Runnable task) {
		boolean slow = this.simulation.chance(this.simulation.conditions.slowThreads);
		after(slow ? this.simulation.between(0, 3 * LockSimulation.MILLIS) : 0, task);
	}

	@Override
	public Future<?> schedule(long delay, Runnable task) {
		CompletableFuture<Void> alarm = new CompletableFuture<>();
		after(this.clock.realDuration(Math.max(0, delay)) + this.simulation.between(1, LockSimulation.MILLIS / 10),
				() -> {
					if (alarm.complete(null)) {
						task.run();
					}
				});
		return alarm;
	}

	@Override
	public double random() {
		return this.simulation.random();
	}

	@Override
	public void close() {
	}

	boolean hasFaultyClock() {
		return this.clock.isFaulty();
	}

	/** Do something on a thread of this process: later if the process pauses. */
	public void after(long delay, Runnable task) {
		this.simulation.after(delay, () -> run(task));
	}

	private void run(Runnable task) {
		if (this.running && this.simulation.now() < this.pausedUntil) {
			after(this.pausedUntil - this.simulation.now() + this.simulation.between(0, LockSimulation.MILLIS), task);
		}
		else if (this.running) {
			task.run();
		}
	}

	/**
	 * Let no thread of this process run for a while.
	 * @param withClock whether its clock stands still too
	 */
	void pause(long duration, boolean withClock) {
		this.simulation.history.add(this.simulation.now(), this, "pause for " + Duration.ofNanos(duration),
				withClock ? "with its clock" : "");
		this.pausedUntil = Math.max(this.pausedUntil, this.simulation.now() + duration);
		this.pausedTime += duration;
		if (withClock) {
			this.clock.standStill(duration);
		}
	}

	/** Let an operator end the lease of this process, if it has one. */
	void revoke() {
		after(0, () -> {
			Hold hold = this.line.hold();
			if (hold != null) {
				this.simulation.history.add(this.simulation.now(), this, "revoke", hold.caller());
				this.sections.engine().coordinator().revoke("lock", hold.attempt().owner(), REVOKED);
			}
		});
	}

	/** End without releasing anything. */
	void crash() {
		this.simulation.history.add(this.simulation.now(), this, "crash");
		this.running = false;
	}

	boolean isRunning() {
		return this.running;
	}

	public long pausedUntil() {
		return this.pausedUntil;
	}

	long pausedTime() {
		return this.pausedTime;
	}

	// Events

	public void handled(LockStateMachine handler, Event event, List<Effect> effects) {
		if (event instanceof Event.Join && handler.holder() != null) {
			this.readers.put(handler.holder(), handler);
		}
		if (handler.isIdle()) {
			this.readers.values().remove(handler);
		}
		if (handler.equals(this.line) && event instanceof Event.Released released
				&& Boolean.TRUE.equals(released.gone())) {
			this.releasing.remove(released.attempt().owner());
		}
		for (Effect effect : effects) {
			if (handler.equals(this.line)) {
				remember(effect);
			}
			this.simulation.rules.checkEffect(this, handler, effect);
			if (effect instanceof Effect.Renew renew && this.simulation.chance(0.1)) {
				// Most mistakes need another event at this moment
				after(this.simulation.network.latency(), caller(renew.caller())::interfere);
			}
			if (effect instanceof Effect.Grant grant
					&& this.simulation.chance(this.simulation.conditions.cancels / 5)) {
				after(0, caller(grant.caller())::cancel);
			}
		}
		if (event instanceof Event.Answered answered && answered.attempt().tokens() > 1
				&& this.simulation.chance(this.simulation.conditions.failovers)) {
			this.simulation.after(this.simulation.network.latency(), this.simulation.store::failOver);
		}
		// A discard belongs to the same step as the event before it
		if (!(event instanceof Event.Discard) && this.simulation.chance(this.simulation.conditions.pauses)) {
			// Some requests are on their way by then
			after(this.simulation.between(0, LockSimulation.MILLIS),
					() -> pause(this.simulation.between(0, this.simulation.conditions.ttl * 6 / 5), false));
		}
	}

	private void remember(Effect effect) {
		if (effect instanceof Effect.Acquire acquire) {
			this.asked = acquire;
		}
		else if (effect instanceof Effect.Grant grant) {
			this.held = ((SimulatedStore.Entry) grant.entry()).owner();
		}
		else if (effect instanceof Effect.Release release) {
			this.releasing.add(release.attempt().owner());
		}
		else if (effect instanceof Effect.Renew renew && !renew.caller().equals(this.line.holder())) {
			// The entry is kept until minHold has elapsed
			this.releasing.add(renew.attempt().owner());
		}
	}

	/** Return whether the process uses the entry of an owner or releases it. */
	boolean accountsFor(String owner) {
		if (this.readers.keySet()
			.stream()
			.anyMatch((reader) -> SimulatedStore.stored(((HeldLease) reader).entry()).owner().equals(owner))) {
			return true;
		}
		if (this.line.isIdle()) {
			return false;
		}
		return this.releasing.contains(owner) || switch (this.line.state()) {
			case HELD -> this.held.equals(owner);
			case ASKING -> this.asked.attempt().owner().equals(owner)
					|| (this.asked.replaced() != null && this.asked.replaced().attempt().owner().equals(owner));
			case FREE, WAITING -> false;
		};
	}

	/** Return how long a lease is valid, without ending one that is over. */
	public long remaining(HeldLease lease) {
		return line(lease).remaining(lease, now());
	}

	private LockStateMachine line(HeldLease lease) {
		return this.readers.getOrDefault(lease, this.line);
	}

	/** Return the real time at which a lease ends. */
	long end(HeldLease lease) {
		return this.simulation.now() + this.clock.realDuration(remaining(lease));
	}

	/** Return whether the line will act before a lease ends. */
	boolean actsBeforeEnd(HeldLease lease) {
		return line(lease).next() < now() + remaining(lease);
	}

	@Override
	public String toString() {
		return this.name;
	}

}
