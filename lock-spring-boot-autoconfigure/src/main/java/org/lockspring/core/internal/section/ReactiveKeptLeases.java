package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.hook.ReactiveParticipant;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.internal.Timeouts;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The leases that the transactions of one chain keep. The chain re-enters them, but its
 * concurrent branches must still exclude each other, so they take turns for each key.
 */
final class ReactiveKeptLeases {

	/** The leases of each key, which may belong to different templates. */
	private final Map<String, Set<HeldLease>> leases = new ConcurrentHashMap<>();

	/** Completes when all branches that have asked for a key so far are done. */
	private final Map<String, CompletableFuture<Void>> turns = new HashMap<>();

	/** The conflicts for which an open transaction was refused a key. */
	private final Map<String, RuntimeException> conflicts = new ConcurrentHashMap<>();

	static ReactiveKeptLeases of(ReactiveParticipant.Transaction transaction) {
		return transaction.shared(ReactiveKeptLeases.class, ReactiveKeptLeases::new);
	}

	/**
	 * Run a critical section after those of other branches.
	 * @param requests complete requests for different keys
	 * @param elapsed returns how much of their wait times has been used
	 */
	<T> Flux<T> inTurn(List<LockRequest> requests, Supplier<Duration> elapsed, Flux<T> section) {
		return Flux.using(CompletableFuture<Void>::new,
				(done) -> Flux.fromIterable(enqueue(requests, done).entrySet())
					.concatMap((turn) -> await(turn.getKey(), turn.getValue(), elapsed.get()))
					.thenMany(section),
				(done) -> done.complete(null));
	}

	private static Mono<Void> await(LockRequest request, CompletableFuture<Void> turn, Duration elapsed) {
		if (turn.isDone()) {
			return Mono.empty();
		}
		Duration waitTime = Objects.requireNonNull(request.waitTime());
		Duration left = waitTime.minus(elapsed);
		return Mono.fromFuture(turn, true)
			.timeout(Mono.fromFuture(() -> Timeouts.after(left)), Mono.error(() -> new LockNotAcquiredException(
					"Lock %s was not obtained within %d ms: held by a concurrent branch of the same transaction%s"
						.formatted(request.description(), waitTime.toMillis(),
								waitTime.isZero() ? BusyAdvice.WAIT : ""),
					request.key(), null, request.busyMessage())));
	}

	/** Queue for all keys at once, so that two branches cannot wait for each other. */
	private synchronized Map<LockRequest, CompletableFuture<Void>> enqueue(List<LockRequest> requests,
			CompletableFuture<Void> done) {
		Map<LockRequest, CompletableFuture<Void>> earlier = new LinkedHashMap<>();
		requests.forEach((request) -> earlier.put(request, enqueue(request.key(), done)));
		return earlier;
	}

	private CompletableFuture<Void> enqueue(String key, CompletableFuture<Void> done) {
		CompletableFuture<Void> turn = this.turns.getOrDefault(key, CompletableFuture.allOf());
		this.turns.put(key, CompletableFuture.allOf(turn, done));
		return turn;
	}

	/**
	 * Return the kept leases that can serve a request. A lease without a token is
	 * released if the request needs one, because the chain would otherwise wait for
	 * itself.
	 */
	List<HeldLease> prepare(LockRequest request) {
		RuntimeException conflict = this.conflicts.get(request.key());
		if (conflict != null && request.mode() == LockMode.CORRECTNESS) {
			throw conflict;
		}
		List<HeldLease> serving = new ArrayList<>();
		for (HeldLease lease : of(request.key())) {
			if (lease.mode() == LockMode.EFFICIENCY && (request.mode() == LockMode.CORRECTNESS || !lease.isValid())) {
				release(lease);
			}
			else {
				serving.add(lease);
			}
		}
		return serving;
	}

	/**
	 * Refuse a key until the transaction ends. Its claim has locked the row for which the
	 * next holder waits, so the transaction must not wait for that holder.
	 */
	void refuse(String key, RuntimeException conflict, ReactiveParticipant.Transaction transaction) {
		this.conflicts.put(key, conflict);
		if (!transaction.keep(Mono.fromRunnable(() -> this.conflicts.remove(key)))) {
			this.conflicts.remove(key);
		}
	}

	Stream<HeldLease> all() {
		return this.leases.values().stream().flatMap(Set::stream);
	}

	private Set<HeldLease> of(String key) {
		return this.leases.computeIfAbsent(key, (absent) -> new CopyOnWriteArraySet<>());
	}

	/**
	 * Become one more holder of a lease.
	 * @return {@code false} if it is kept already
	 * @throws CancellationException if a cancellation has released the lock
	 */
	boolean add(HeldLease lease) {
		boolean added = of(lease.key()).add(lease);
		if (added && !lease.reenter()) {
			of(lease.key()).remove(lease);
			throw new CancellationException("Lock " + lease.request().description() + " was released");
		}
		if (added) {
			// After a cancellation, Spring may never end the transaction
			lease.idle().countWaiting(1);
		}
		return added;
	}

	/** Leave a lease whose critical section never ran. */
	void discard(HeldLease lease) {
		if (remove(lease)) {
			lease.leaveNow().join();
		}
	}

	void release(HeldLease lease) {
		if (remove(lease)) {
			lease.leaveSection(true, null).join();
		}
	}

	private boolean remove(HeldLease lease) {
		boolean removed = of(lease.key()).remove(lease);
		if (removed) {
			lease.idle().countWaiting(-1);
		}
		return removed;
	}

}
