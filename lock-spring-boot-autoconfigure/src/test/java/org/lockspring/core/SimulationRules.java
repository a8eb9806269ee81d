package org.lockspring.core;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.core.internal.queue.Effect;
import org.lockspring.core.internal.queue.Lines;
import org.lockspring.core.internal.queue.LockStateMachine;
import org.lockspring.core.internal.queue.SimulatedStore;
import org.lockspring.core.internal.section.SimulatedCaller;
import org.lockspring.fencing.FencingToken;

/**
 * The guarantees of a lock, whatever goes wrong. The messages are the rules. Some hold
 * only in a {@linkplain SimulationConditions#calm calm} run.
 */
public final class SimulationRules {

	private static final long MILLIS = LockSimulation.MILLIS;

	/** Threads and timers may be this late although their process does not pause. */
	private static final long TOLERANCE = 20 * MILLIS;

	private final LockSimulation simulation;

	private final SimulationConditions conditions;

	/** The callers without an answer, and the times at which they entered. */
	private final Map<SimulatedCaller, Long> waiting = new LinkedHashMap<>();

	/** When a caller of each process was answered last. */
	private final Map<SimulatedProcess, Long> latestAnswers = new HashMap<>();

	/** The callers that were granted the lock and have neither left it nor lost it. */
	private final List<Hold> holds = new ArrayList<>();

	private @Nullable Hold latest;

	/** The latest time at which a writer waited for the lock, or had an entry. */
	private long writerSeen = -1000 * MILLIS;

	private long highestToken;

	/** The tokens of all holders, in the order of their grants. */
	private final List<Hold> fenced = new ArrayList<>();

	/** When each process last had a reason to doubt that its entry exists. */
	private final Map<SimulatedProcess, Long> doubts = new HashMap<>();

	/** The highest token that the resource has seen. It refuses lower ones. */
	private long highestWrite;

	private @Nullable SimulatedCaller latestWriter;

	private final Set<SimulatedCaller> overtakenWriters = new HashSet<>();

	/** How often each process was granted the lock. */
	private final Map<SimulatedProcess, Integer> shares = new LinkedHashMap<>();

	private @Nullable String violation;

	SimulationRules(LockSimulation simulation) {
		this.simulation = simulation;
		this.conditions = simulation.conditions;
	}

	/** Note a violation. The engine would catch an exception. */
	public void require(boolean condition, String rule, Object... arguments) {
		if (!condition && this.violation == null) {
			this.violation = rule.formatted(arguments);
		}
	}

	@Nullable String violation() {
		return this.violation;
	}

	// Every caller is answered exactly once and in time

	public void expectAnswer(SimulatedCaller caller) {
		this.waiting.put(caller, this.simulation.now());
		// Three requests may go unanswered: one of a former caller, a release, its own
		expectAnswer(caller, caller.request().waitTime().toNanos() + 3 * this.conditions.clientTimeout + TOLERANCE);
	}

	private void expectAnswer(SimulatedCaller caller, long wait) {
		SimulatedProcess process = caller.process();
		long pausedBefore = process.pausedTime();
		this.simulation.after(process.hasFaultyClock() ? 2 * wait : wait + wait / 50, () -> {
			long paused = process.pausedTime() - pausedBefore;
			if (paused > 0) {
				expectAnswer(caller, paused + TOLERANCE);
			}
			else {
				require(!this.waiting.containsKey(caller) || !process.isRunning(), "%s is answered in time", caller);
			}
		});
	}

	/**
	 * Check an answer to a caller.
	 * @param busy whether the caller was refused because the lock was busy
	 */
	public void checkAnswer(SimulatedCaller caller, boolean busy) {
		Long since = this.waiting.remove(caller);
		this.writerSeen = holdsReadersBack(caller) ? this.simulation.now() : this.writerSeen;
		require(since != null, "%s is answered once", caller);
		if (busy && since != null) {
			checkRefusal(caller, since);
		}
		this.latestAnswers.put(caller.process(), this.simulation.now());
	}

	/** Check that a caller is refused only if others had the lock or waited for it. */
	private void checkRefusal(SimulatedCaller caller, long since) {
		if (caller.request().shared()) {
			require(!this.conditions.calm || !this.conditions.signals || this.writerSeen >= since - TOLERANCE,
					"Only a writer keeps the reader %s out", caller);
			return;
		}
		boolean queued = this.latestAnswers.getOrDefault(caller.process(), -1L) >= since
				|| this.waiting.keySet().stream().anyMatch((other) -> other.process().equals(caller.process()));
		// The store may still have to receive the release of another process
		long earlier = since - 2 * MILLIS;
		boolean held = this.latest != null && Math.max(this.latest.leftAt,
				this.latest.latestEnd()) >= (this.latest.caller.process().equals(caller.process()) ? since : earlier);
		require(!this.conditions.calm || !this.conditions.signals || queued || held
				|| this.simulation.store.wasHeldByOther(caller.process(), earlier), "%s gets the lock if it is free",
				caller);
	}

	// One caller at a time holds the lock, and the store knows it

	void checkEffect(SimulatedProcess process, LockStateMachine line, Effect effect) {
		if (effect instanceof Effect.Grant grant) {
			Hold hold = new Hold(process.caller(grant.caller()), (HeldLease) line.holder(),
					SimulatedStore.stored(grant.entry()));
			grant(hold);
			hold.lease.loss().thenRun(() -> lost(hold));
			this.shares.merge(process, 1, Integer::sum);
		}
		else if (effect instanceof Effect.StopRenewing stop) {
			reportMaxHold(process.caller(stop.caller()));
		}
		require(!(effect instanceof Effect.Abandon), "No event fails: %s", effect);
	}

	private void lost(Hold hold) {
		this.holds.remove(hold);
		if (hold.equals(latestOf(hold.caller.process())) && hold.leftAt == Long.MAX_VALUE) {
			doubt(hold.caller.process());
		}
		require(!this.conditions.calm || !this.conditions.isRenewed(hold.caller),
				"%s does not lose a lease that is renewed", hold.caller);
	}

	private void reportMaxHold(SimulatedCaller caller) {
		for (Hold hold : this.holds) {
			if (hold.caller.equals(caller)) {
				require(hold.reportedAt <= caller.aliveSince(), "The max-hold of %s is reported once", caller);
				hold.reportedAt = this.simulation.now();
			}
		}
	}

	private void grant(Hold hold) {
		long ttl = hold.lease.ttl().toNanos();
		require(hold.remaining() > (this.conditions.calm ? ttl / 2 : 0), "%s gets a valid lease", hold.caller);
		Hold before = this.latest;
		// The request that keeps an entry for minHold may get lost, and is not repeated
		boolean kept = this.conditions.isReliable() && this.simulation.store.downUntil() == 0;
		if (kept && before != null && before.caller.process().pausedTime() == 0 && !before.isExcused()
				&& !hold.isExcused() && !hold.sharesWith(before)) {
			require(this.simulation.now() >= before.earliestEnd(), "%s does not get the lock before the minHold of %s",
					hold.caller, before.caller);
		}
		FencingToken token = hold.lease.comparedToken();
		if (token != null) {
			checkToken(hold, token);
			require(token.value() > this.highestToken || hold.isExcused(), "Tokens rise");
			this.highestToken = Math.max(this.highestToken, token.value());
		}
		this.holds.add(hold);
		this.latest = hold;
	}

	/** These rules also hold if the store has lost its data. */
	private void checkToken(Hold hold, FencingToken token) {
		SimulatedProcess process = hold.caller.process();
		long number = token.value() - hold.entry.fencingToken().value();
		require(number >= 0 && number < hold.entry.tokens(), "The store has advanced its counter past the token of %s",
				hold.caller);
		long since = this.waiting.get(hold.caller);
		require(hold.entry.createdAt() >= since, "The token of %s is issued while it waits", hold.caller);
		if (number > 0) {
			require(hold.entry.createdAt() >= this.doubts.getOrDefault(process, 0L),
					"%s gets no token from before a loss, a refusal or a revocation", hold.caller);
			require(hold.remaining() == Lines.validity(hold.lease.ttl()), "%s has its full ttl", hold.caller);
			require(hold.isExcused() || process.pausedTime() > 0 || !this.conditions.calm
					|| this.simulation.store.writerEnd() - hold.since <= hold.lease.ttl().toNanos() * 107 / 100,
					"The entry of %s does not last much longer than its ttl", hold.caller);
		}
		for (Hold other : this.fenced.subList(Math.max(0, this.fenced.size() - 50), this.fenced.size())) {
			FencingToken earlier = other.lease.comparedToken();
			require(other.since >= since || earlier.value() < token.value(),
					"%s has a larger token than %s, which had the lock before it began to wait", hold.caller,
					other.caller);
			require(!earlier.owner().equals(token.owner()), "%s has an owner of its own", hold.caller);
		}
		this.fenced.add(hold);
	}

	private @Nullable Hold latestOf(SimulatedProcess process) {
		for (int i = this.fenced.size() - 1; i >= 0; i--) {
			if (this.fenced.get(i).caller.process().equals(process)) {
				return this.fenced.get(i);
			}
		}
		return null;
	}

	public void doubt(SimulatedProcess process) {
		this.doubts.put(process, this.simulation.now());
	}

	/** The critical section of a caller has ended. */
	public void left(SimulatedCaller caller) {
		for (Hold hold : this.holds) {
			if (hold.caller.equals(caller)) {
				hold.minHold = (caller.hasWorked() && hold.remaining() > 0) ? caller.request().minHold().toNanos() : 0;
				hold.leftAt = this.simulation.now();
			}
		}
	}

	/** Check what holds at any time. */
	void check() {
		this.holds.removeIf((hold) -> hold.leftAt != Long.MAX_VALUE || !hold.caller.process().isRunning());
		Hold holder = null;
		for (Hold hold : this.holds) {
			if (checkLease(hold) && !hold.isExcused()) {
				require(holder == null || hold.sharesWith(holder),
						"%s does not hold the lock while another caller holds it, unless both are readers",
						hold.caller);
				holder = hold;
			}
		}
		SimulatedStore.Entry entry = this.simulation.store.entry();
		require(entry == null || !entry.process().isRunning() || this.simulation.store.hasForgotten(entry)
				|| entry.process().accountsFor(entry.owner()), "The process uses or releases the %s", entry);
		if (this.conditions.readers) {
			checkReaders();
		}
		if (this.conditions.calm) {
			long free = this.simulation.store.freeSince();
			long limit = (this.conditions.signals ? 50 : 300) * MILLIS;
			this.waiting.forEach((caller, since) -> require(this.simulation.now() - Math.max(free, since) < limit,
					"The lock does not stay free while %s waits for it", caller));
		}
	}

	/** A writer that tries only once does not. */
	private static boolean holdsReadersBack(SimulatedCaller caller) {
		return !caller.request().shared() && !caller.request().waitTime().isZero();
	}

	private void checkReaders() {
		long now = this.simulation.now();
		for (SimulatedStore.Entry entry : this.simulation.store.readers()) {
			require(!entry.process().isRunning() || entry.process().accountsFor(entry.owner()),
					"The process uses or releases the %s", entry);
		}
		this.writerSeen = Math.max(this.writerSeen, Math.min(now, this.simulation.store.writerEnd()));
		this.waiting.forEach((caller, since) -> {
			if (holdsReadersBack(caller)) {
				this.writerSeen = now;
				require(!this.conditions.contest || now - since < 300 * MILLIS, "Readers do not starve %s", caller);
			}
		});
		long limit = (this.conditions.signals ? 50 : 300) * MILLIS;
		this.waiting
			.forEach((caller, since) -> require(!this.conditions.calm || now - Math.max(this.writerSeen, since) < limit,
					"%s waits only for writers", caller));
	}

	private boolean checkLease(Hold hold) {
		SimulatedCaller caller = hold.caller;
		long now = this.simulation.now();
		if (hold.remaining() == 0) {
			hold.invalidSince = Math.min(hold.invalidSince, now);
			long notified = Math.max(hold.invalidSince, caller.process().pausedUntil()) + TOLERANCE;
			require(now < notified, "%s is notified of its loss in time", caller);
			return false;
		}
		require(hold.invalidSince == Long.MAX_VALUE, "The lease of %s does not become valid again", caller);
		if (!hold.isExcused()) {
			require(this.simulation.store.keeps(hold.entry, caller.process().end(hold.lease)),
					"The store keeps the entry of %s until the lease ends", caller);
			require(now < caller.latestEnd(hold.since) + TOLERANCE, "The lease of %s is not renewed forever", caller);
			require(!this.conditions.calm || !this.conditions.isRenewed(caller)
					|| caller.process().actsBeforeEnd(hold.lease), "The lease of %s is renewed before it ends", caller);
		}
		return true;
	}

	// Extensions

	public void expectExtension(SimulatedCaller caller) {
		long since = this.simulation.now();
		long wait = (this.conditions.calm ? 0 : 10 * this.conditions.clientTimeout) + TOLERANCE;
		this.simulation.after(wait, () -> {
			long reachable = Math.max(caller.process().pausedUntil(), this.simulation.store.downUntil());
			require(!caller.isExtendingSince(since) || !caller.process().isRunning()
					|| this.simulation.now() < reachable + wait, "The extension of %s is answered in time", caller);
		});
	}

	/** Check that a lease lasts as long as its holder has demanded. */
	public void checkExtension(SimulatedCaller caller, HeldLease lease, long end) {
		SimulatedProcess process = caller.process();
		long left = end - process.now();
		long remaining = process.remaining(lease);
		require(!this.conditions.calm || remaining == 0 || remaining > left - left / 50 - 3 * MILLIS,
				"The lease of %s lasts as long as demanded", caller);
	}

	// A resource that compares tokens is safe

	/**
	 * Check that the resource refuses each writer that another one has overtaken.
	 * @return whether it accepts the write
	 */
	public boolean write(SimulatedCaller writer, FencingToken token) {
		if (token.value() < this.highestWrite) {
			return false;
		}
		this.highestWrite = token.value();
		require(!this.overtakenWriters.contains(writer), "The resource refuses %s, which was overtaken", writer);
		if (this.latestWriter != null && !writer.equals(this.latestWriter)) {
			this.overtakenWriters.add(this.latestWriter);
		}
		this.latestWriter = writer;
		return true;
	}

	// At the end

	void checkEnd() {
		for (SimulatedProcess process : this.simulation.processes()) {
			require(process.line.isIdle() && process.sections.engine().coordinator().isIdle(), "%s is idle at the end",
					process);
			int sum = this.shares.values().stream().mapToInt(Integer::intValue).sum();
			int even = sum / this.simulation.processes().size();
			require(!this.conditions.contest || this.conditions.readers
					|| this.shares.getOrDefault(process, 0) >= even / 2, "The processes have fair shares: %s",
					this.shares);
		}
	}

	/** The time during which a caller holds the lock. */
	private final class Hold {

		private final SimulatedCaller caller;

		private final HeldLease lease;

		private final SimulatedStore.Entry entry;

		private final long since = SimulationRules.this.simulation.now();

		private long invalidSince = Long.MAX_VALUE;

		private long leftAt = Long.MAX_VALUE;

		private long minHold;

		private long reportedAt;

		Hold(SimulatedCaller caller, HeldLease lease, SimulatedStore.Entry entry) {
			this.lease = lease;
			this.caller = caller;
			this.entry = entry;
		}

		boolean sharesWith(Hold other) {
			return this.caller.request().shared() && other.caller.request().shared();
		}

		long remaining() {
			return this.caller.process().remaining(this.lease);
		}

		/**
		 * Return the earliest end of minHold: clocks drift, and the store counts in ms.
		 */
		long earliestEnd() {
			return this.since + this.minHold - this.minHold / 50 - 2 * MILLIS;
		}

		long latestEnd() {
			return (this.minHold > 0) ? this.since + this.minHold + this.minHold / 50 + 2 * MILLIS : 0;
		}

		/**
		 * Return whether the holder could not know that the store had ended its entry.
		 */
		boolean isExcused() {
			return this.caller.process().hasFaultyClock()
					|| SimulationRules.this.simulation.store.hasForgotten(this.entry);
		}

	}

}
