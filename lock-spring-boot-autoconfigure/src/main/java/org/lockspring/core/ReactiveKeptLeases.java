package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The leases that the transactions of one chain keep. The chain re-enters them, but its
 * concurrent branches must still exclude each other, so they take turns for each key.
 */
final class ReactiveKeptLeases {

	private static final Log logger = LogFactory.getLog(ReactiveKeptLeases.class);

	private final Set<HeldLease> leases = ConcurrentHashMap.newKeySet();

	/** Completes when all branches that have asked for a key so far are done. */
	private final Map<String, CompletableFuture<Void>> turns = new HashMap<>();

	static ReactiveKeptLeases of(ReactiveParticipant.Transaction transaction) {
		return transaction.shared(ReactiveKeptLeases.class, ReactiveKeptLeases::new);
	}

	/**
	 * Run a critical section after those of other branches.
	 * @param section receives the remaining wait time
	 * @param busy the result if the wait time ends first
	 */
	<T> Flux<T> inTurn(String key, Duration waitTime, Function<Duration, Flux<T>> section, Flux<T> busy) {
		return Flux.using(CompletableFuture<Void>::new, (done) -> {
			CompletableFuture<Void> turn = enqueue(key, done);
			if (turn.isDone()) {
				return section.apply(waitTime);
			}
			long deadline = System.nanoTime() + waitTime.toNanos();
			return Mono.fromFuture(turn, true)
				.thenReturn(true)
				.timeout(waitTime, Mono.just(false))
				.flatMapMany((free) -> free ? section.apply(Duration.ofNanos(Math.max(0, deadline - System.nanoTime())))
						: busy);
		}, (done) -> done.complete(null));
	}

	private synchronized CompletableFuture<Void> enqueue(String key, CompletableFuture<Void> done) {
		CompletableFuture<Void> turn = this.turns.getOrDefault(key, CompletableFuture.allOf());
		this.turns.put(key, CompletableFuture.allOf(turn, done));
		return turn;
	}

	/**
	 * Return the kept leases that can serve a request. A lease without a token is
	 * released if the request needs one, because the chain would otherwise wait for
	 * itself.
	 */
	ReactiveLeases prepare(LockRequest request) {
		List<LockLease> serving = new ArrayList<>();
		for (HeldLease lease : this.leases) {
			if (lease.key().equals(request.key())) {
				if (lease.mode() == LockMode.EFFICIENCY
						&& (request.mode() == LockMode.CORRECTNESS || !lease.isValid())) {
					release(lease);
				}
				else {
					serving.add(lease);
				}
			}
		}
		return new ReactiveLeases(serving);
	}

	/**
	 * Become one more holder of a lease.
	 * @return {@code false} if it is kept already
	 * @throws CancellationException if a cancellation has released the lock
	 */
	boolean add(HeldLease lease) {
		boolean added = this.leases.add(lease);
		if (added && !lease.reenter()) {
			this.leases.remove(lease);
			throw new CancellationException("Lock " + lease.request().description() + " was released");
		}
		return added;
	}

	/** Leave a lease whose critical section never ran. */
	void discard(HeldLease lease) {
		if (this.leases.remove(lease)) {
			lease.leave(false);
		}
	}

	void release(HeldLease lease) {
		LockLostException lost = this.leases.remove(lease) ? lease.leave() : null;
		if (lost != null) {
			logger.warn(lost.getMessage());
		}
	}

}
