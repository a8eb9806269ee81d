package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.core.LockSimulation;
import org.lockspring.core.SimulatedProcess;
import org.lockspring.fencing.FencingToken;

/**
 * A store with one lock. It answers as the scripts of the Redis backend do, and its clock
 * counts in milliseconds.
 */
public final class SimulatedStore {

	private final LockSimulation simulation;

	private final Map<Runnable, SimulatedProcess> listeners = new LinkedHashMap<>();

	private @Nullable Entry entry;

	/** When the latest entry of each process ends, or has ended. */
	private final Map<SimulatedProcess, Long> ends = new LinkedHashMap<>();

	/** When the entry ends, or when the latest one ended. */
	private long end;

	/** When each reader ends. */
	private final Map<Entry, Long> readers = new LinkedHashMap<>();

	/** When the last reader ends, or has ended. */
	private long readersEnd;

	/** When the reservation of each owner ends. */
	private final Map<String, Long> reservations = new LinkedHashMap<>();

	private long lastToken;

	/** The states that a replica may have, oldest first. */
	private final Deque<Replica> replicas = new ArrayDeque<>();

	private int restartsWithoutMemory;

	private long downUntil;

	public SimulatedStore(LockSimulation simulation) {
		this.simulation = simulation;
	}

	/** Carry out a request, unless the store is down. */
	public <T> Optional<T> receive(Supplier<T> request) {
		return (this.simulation.now() < this.downUntil) ? Optional.empty() : Optional.of(request.get());
	}

	/**
	 * Create an entry if there is none.
	 * @param replaced the owner whose entry the new one may replace
	 */
	public Acquisition acquire(SimulatedProcess process, LockAttempt attempt, @Nullable String replaced) {
		if (find(attempt.owner()) != Ownership.HELD && this.simulation.chance(this.simulation.conditions.refusals)) {
			return answer(attempt, new Acquisition.Refused(
					new LockUnavailableException("The store refuses", null, this.simulation.chance(0.5))));
		}
		if (!readers().isEmpty()) {
			return answer(attempt, new Acquisition.Busy(Duration.ofNanos(this.readersEnd - this.simulation.now()),
					LockBackend.READERS));
		}
		Entry held = entry();
		if (held == null || held.owner().equals(replaced)) {
			if (this.replicas.size() == 2) {
				this.replicas.removeFirst();
			}
			this.replicas.add(new Replica(held, this.end, this.lastToken));
			long first = Math.max(this.lastToken, this.simulation.now() / 1000) + 1;
			this.lastToken = first + attempt.tokens() - 1;
			held = new Entry(attempt.owner(), process, this.restartsWithoutMemory,
					(attempt.mode() == LockMode.CORRECTNESS) ? new FencingToken(first, attempt.owner()) : null,
					attempt.tokens(), this.simulation.now());
			this.entry = held;
		}
		if (!held.owner().equals(attempt.owner())) {
			return answer(attempt, new Acquisition.Busy(Duration.ofNanos(this.end - this.simulation.now()), null));
		}
		keepFor(attempt.ttl());
		return answer(attempt, new Acquisition.Granted(held));
	}

	public Acquisition share(SimulatedProcess process, LockAttempt attempt) {
		long now = this.simulation.now();
		long blockedUntil = (entry() != null) ? this.end : this.reservations.values().stream().reduce(0L, Math::max);
		Entry reader = reader(attempt.owner());
		if (reader == null && blockedUntil > now) {
			return answer(attempt, new Acquisition.Busy(Duration.ofNanos(blockedUntil - now), null));
		}
		reader = (reader != null) ? reader : entryWithoutToken(process, attempt);
		prolong(reader, attempt.ttl());
		return answer(attempt, new Acquisition.Granted(reader));
	}

	public LockEntry reserve(SimulatedProcess process, LockAttempt attempt) {
		this.reservations.put(attempt.owner(), this.simulation.now() + attempt.ttl().toNanos());
		this.simulation.history.add(this.simulation.now(), "store",
				"reserve " + attempt.owner() + " for " + attempt.ttl());
		return entryWithoutToken(process, attempt);
	}

	private Entry entryWithoutToken(SimulatedProcess process, LockAttempt attempt) {
		return new Entry(attempt.owner(), process, this.restartsWithoutMemory, null, 1, this.simulation.now());
	}

	private void prolong(Entry reader, Duration ttl) {
		long now = this.simulation.now();
		this.readersEnd = Math.max(this.readersEnd,
				this.readers.merge(reader, now - now % LockSimulation.MILLIS + ttl.toNanos(), Math::max));
	}

	/** Return the readers that have not expired. */
	public Set<Entry> readers() {
		this.readers.values().removeIf((end) -> end <= this.simulation.now());
		return this.readers.keySet();
	}

	private @Nullable Entry reader(String owner) {
		return readers().stream().filter((reader) -> reader.owner().equals(owner)).findFirst().orElse(null);
	}

	/** Return what the store has of a lease's entry. */
	public static Entry stored(LockEntry entry) {
		return (Entry) ((entry instanceof ReaderEntry part) ? part.share().entry() : entry);
	}

	/** Return when the latest writer's entry ends, or has ended. */
	public long writerEnd() {
		return this.end;
	}

	public Ownership renew(String owner, Duration ttl) {
		Ownership found = find(owner);
		Entry reader = reader(owner);
		if (reader != null) {
			prolong(reader, ttl);
		}
		else if (found == Ownership.HELD) {
			keepFor(ttl);
		}
		this.simulation.history.add(this.simulation.now(), "store", "renew " + owner + " for " + ttl, found);
		return found;
	}

	public Ownership release(String owner) {
		Ownership found = find(owner);
		Entry reader = reader(owner);
		if (reader != null) {
			this.readers.remove(reader);
			this.readersEnd = this.readers.values().stream().reduce(this.simulation.now(), Math::max);
		}
		if (this.reservations.remove(owner) != null ? entry() == null : reader != null && this.readers.isEmpty()) {
			this.listeners.forEach((listener, process) -> signal(process, listener));
		}
		else if (reader == null && found == Ownership.HELD) {
			endAt(this.simulation.now());
			this.entry = null;
			this.listeners.forEach((listener, process) -> signal(process, listener));
		}
		this.simulation.history.add(this.simulation.now(), "store", "release " + owner, found);
		return found;
	}

	public void listen(SimulatedProcess process, Runnable listener) {
		this.listeners.put(listener, process);
		signal(process, listener);
	}

	public void stopListening(Runnable listener) {
		this.listeners.remove(listener);
	}

	private void signal(SimulatedProcess process, Runnable listener) {
		if (!this.simulation.chance(this.simulation.conditions.losses)) {
			process.after(this.simulation.network.latency(), listener);
		}
	}

	/** Stop answering for a while. */
	public void restart(long duration, boolean withMemory) {
		this.simulation.history.add(this.simulation.now(), "store", "restart for " + Duration.ofNanos(duration),
				withMemory ? "with its memory" : "without its memory");
		this.downUntil = this.simulation.now() + duration;
		if (!withMemory) {
			this.restartsWithoutMemory++;
			this.entry = null;
			this.readers.clear();
			this.readersEnd = this.simulation.now();
			this.reservations.clear();
			this.lastToken = 0;
		}
	}

	/** Continue at once on a replica that has missed the latest acquisitions. */
	public void failOver() {
		Replica replica = this.simulation.chance(0.5) ? this.replicas.peekFirst() : this.replicas.peekLast();
		restart(0, false);
		if (replica != null) {
			this.simulation.history.add(this.simulation.now(), "store", "fail over", replica);
			this.entry = replica.entry();
			this.end = replica.end();
			this.lastToken = replica.lastToken();
		}
		// Clients subscribe again, so rivals overtake the holders that the replica lacks
		this.listeners.forEach((listener, process) -> signal(process, listener));
	}

	/** Return the entry, unless it has expired. */
	public @Nullable Entry entry() {
		if (this.simulation.now() >= this.end) {
			this.entry = null;
		}
		return this.entry;
	}

	/** Return whether the entry of an owner exists until a time unless it is changed. */
	public boolean keeps(Entry entry, long time) {
		return (entry.equals(entry()) && this.end >= time) || this.readers.getOrDefault(entry, -1L) >= time;
	}

	/** Return since when there is no entry. */
	public long freeSince() {
		return (entry() == null) ? Math.max(this.end, this.readersEnd) : Long.MAX_VALUE;
	}

	public long downUntil() {
		return this.downUntil;
	}

	/** Return whether another process had an entry at a time, or later. */
	public boolean wasHeldByOther(SimulatedProcess process, long since) {
		return (this.readersEnd > 0 && this.readersEnd >= since) || this.ends.entrySet()
			.stream()
			.anyMatch((end) -> !end.getKey().equals(process) && end.getValue() >= since);
	}

	/** Return whether the store has forgotten an entry. */
	public boolean hasForgotten(Entry entry) {
		return entry.memory() < this.restartsWithoutMemory;
	}

	private Ownership find(String owner) {
		if (reader(owner) != null) {
			return Ownership.HELD;
		}
		Entry held = entry();
		if (held == null) {
			return Ownership.EXPIRED;
		}
		return held.owner().equals(owner) ? Ownership.HELD : Ownership.TAKEN;
	}

	private void keepFor(Duration ttl) {
		long now = this.simulation.now();
		endAt(now - now % LockSimulation.MILLIS + ttl.toNanos());
	}

	private void endAt(long time) {
		this.end = time;
		this.ends.put(this.entry.process(), time);
	}

	private Acquisition answer(LockAttempt attempt, Acquisition answer) {
		this.simulation.history.add(this.simulation.now(), "store",
				"acquire " + attempt.owner() + " for " + attempt.ttl(), answer);
		return answer;
	}

	record Replica(@Nullable Entry entry, long end, long lastToken) {
	}

	/**
	 * An entry of the lock.
	 *
	 * @param memory how often the store had lost its memory before
	 * @param createdAt when the store issued its tokens
	 */
	public record Entry(String owner, SimulatedProcess process, int memory, @Nullable FencingToken fencingToken,
			int tokens, long createdAt) implements LockEntry {

		@Override
		public boolean isTransferable() {
			return true;
		}

		@Override
		public CompletionStage<Ownership> renew(Duration ttl) {
			return this.process.backend.renew(this.owner, ttl);
		}

		@Override
		public CompletionStage<Ownership> release() {
			return this.process.backend.release(this.owner);
		}

		@Override
		public String toString() {
			return "entry of " + this.owner;
		}

	}

}
