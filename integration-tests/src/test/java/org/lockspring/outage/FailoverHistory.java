package org.lockspring.outage;

import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

import org.lockspring.outage.FailoverSequence.Event;
import org.lockspring.testing.RedisServer;

/**
 * Judges the locks and the writes of a {@link FailoverSequence} by what the servers have
 * stored. Whatever overlaps an event is not judged: Lettuce itself repeats the writes of
 * a broken connection, and Redis loses those of a replaced master.
 */
final class FailoverHistory {

	static final String ORDERS = "orders";

	private final FailoverServers servers;

	/** Odd during an event. */
	private final AtomicInteger phase = new AtomicInteger();

	/** Odd while the master changes. */
	private final AtomicInteger term = new AtomicInteger();

	private final AtomicInteger numbers = new AtomicInteger();

	private final Queue<Write> writes = new ConcurrentLinkedQueue<>();

	/** The orders on all writable servers at the end of each phase. */
	private final Map<Integer, Set<Object>> stored = new HashMap<>();

	private final Set<Object> repeated = new HashSet<>();

	/** The latest term in which the master has granted a lock to each instance. */
	private final Map<String, Integer> reached = new ConcurrentHashMap<>();

	private final Set<String> relapses = ConcurrentHashMap.newKeySet();

	private volatile String position = "the start";

	FailoverHistory(FailoverServers servers) {
		this.servers = servers;
	}

	void record(Event event, Runnable action) {
		endPhase();
		int change = event.changesMaster() ? 1 : 0;
		this.term.addAndGet(change);
		this.position = "event %d (%s)".formatted(this.phase.get() / 2 + 1, event);
		action.run();
		this.term.addAndGet(change);
		this.phase.incrementAndGet();
	}

	private void endPhase() {
		Set<Object> all = new HashSet<>();
		this.stored.put(this.phase.getAndIncrement(), all);
		for (RedisServer server : this.servers.writable()) {
			Set<Object> seen = new HashSet<>();
			((List<?>) server.command("LRANGE", ORDERS, "0", "-1")).stream()
				.filter((order) -> !seen.add(order))
				.forEach(this.repeated::add);
			all.addAll(seen);
		}
	}

	/**
	 * Push an order with a new number.
	 * @param push returns whether Redis has acknowledged it
	 */
	void write(Predicate<String> push) {
		String order = String.valueOf(this.numbers.incrementAndGet());
		int before = this.phase.get();
		boolean acknowledged = push.test(order);
		if (before % 2 == 0 && before == this.phase.get()) {
			this.writes.add(new Write(order, before, acknowledged));
		}
	}

	int term() {
		return this.term.get();
	}

	/**
	 * Note a lock that an instance holds now.
	 * @param term the {@link #term()} before its request
	 */
	void granted(String instance, int term, String name, String owner) {
		if (term % 2 != 0 || term != term()) {
			return;
		}
		boolean onMaster;
		try {
			onMaster = owner.equals(this.servers.master().command("GET", name));
		}
		catch (UncheckedIOException | IllegalStateException ex) {
			return; // an event has hit that server
		}
		if (term != term()) {
			return;
		}
		if (onMaster) {
			this.reached.put(instance, term);
		}
		else if (hasReachedMaster(instance, term)) {
			this.relapses
				.add("After %s, the locks of %s went back to a former master".formatted(this.position, instance));
		}
	}

	boolean hasReachedMaster(String instance, int term) {
		return this.reached.getOrDefault(instance, -1) == term;
	}

	long acknowledgedWrites() {
		return this.writes.stream().filter(Write::acknowledged).count();
	}

	/** Return the broken rules. Call this once, after the load has ended. */
	List<String> violations() {
		endPhase();
		List<String> found = new ArrayList<>(this.relapses);
		for (Write write : this.writes) {
			if (this.repeated.contains(write.order())) {
				found.add("After event %d, order %s was repeated".formatted(write.phase() / 2, write.order()));
			}
			if (write.acknowledged() && !this.stored.get(write.phase()).contains(write.order())) {
				found.add("After event %d, order %s was lost".formatted(write.phase() / 2, write.order()));
			}
		}
		return found;
	}

	private record Write(String order, int phase, boolean acknowledged) {
	}

}
