package org.lockspring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.Timeouts;

/**
 * One request to several servers in parallel. A server agrees with a positive answer,
 * refuses with any other answer, and abstains after the timeout. The round is decided as
 * soon as the other answers cannot change the result, without waiting for slow servers.
 */
final class RedlockRound {

	private final int needed;

	private final long startedAt = System.nanoTime();

	private final CompletableFuture<Result> decided = new CompletableFuture<>();

	private final CompletableFuture<Result> complete = new CompletableFuture<>();

	private final Map<RedlockNode, Long> agreed = new LinkedHashMap<>();

	private final List<Long> refused = new ArrayList<>();

	private final Map<RedlockNode, Throwable> failed = new LinkedHashMap<>();

	/** The servers that have not answered yet. */
	private final Set<RedlockNode> pending = ConcurrentHashMap.newKeySet();

	private RedlockRound(Collection<RedlockNode> nodes, int needed) {
		this.pending.addAll(nodes);
		this.needed = needed;
	}

	/** Send a request to several servers, of which the needed number has to agree. */
	static RedlockRound send(Collection<RedlockNode> nodes, int needed, Duration timeout,
			Function<RedlockNode, CompletableFuture<Long>> request) {
		RedlockRound round = new RedlockRound(nodes, needed);
		round.decide();
		for (RedlockNode node : nodes) {
			var unused = request.apply(node).whenComplete((answer, ex) -> round.answered(node, answer, ex));
		}
		// All servers share one timer, because a timer costs as much as a request
		var unused = Timeouts.limit(round.complete.copy(), timeout).exceptionally((ex) -> {
			for (RedlockNode node : round.pending) {
				// Otherwise, the connection that is closed here would be the reason
				round.record(node, null, ex);
				node.timedOut();
			}
			round.decide();
			return null;
		});
		return round;
	}

	private void answered(RedlockNode node, @Nullable Long answer, @Nullable Throwable ex) {
		record(node, answer, ex);
		decide();
	}

	private synchronized void record(RedlockNode node, @Nullable Long answer, @Nullable Throwable ex) {
		boolean inTime = this.pending.remove(node);
		if (answer != null && answer > 0) {
			this.agreed.put(node, answer);
		}
		else if (inTime && answer != null) {
			this.refused.add(answer);
		}
		else if (inTime && ex != null) {
			this.failed.put(node, ex);
		}
	}

	private void decide() {
		Result result;
		boolean last;
		synchronized (this) {
			boolean enough = this.agreed.size() >= this.needed;
			if (!enough && this.agreed.size() + this.pending.size() >= this.needed) {
				return;
			}
			last = this.pending.isEmpty();
			result = new Result(enough, agreed(), List.copyOf(this.refused), new LinkedHashMap<>(this.failed));
		}
		this.decided.complete(result);
		if (last) {
			this.complete.complete(result);
		}
	}

	/**
	 * Return the result. A failed round is less urgent: it waits for the other answers as
	 * long again as it has taken.
	 */
	CompletableFuture<Result> result() {
		return this.decided.thenCompose((result) -> result.enough() ? this.decided
				: Timeouts.orElse(this.complete.copy(), result, Duration.ofNanos(System.nanoTime() - this.startedAt)));
	}

	/** Return the positive answers, including those after the decision or the timeout. */
	synchronized Map<RedlockNode, Long> agreed() {
		return new LinkedHashMap<>(this.agreed);
	}

	/** A snapshot of the answers. The failures include timeouts. */
	record Result(boolean enough, Map<RedlockNode, Long> agreed, List<Long> refused,
			Map<RedlockNode, Throwable> failed) {

	}

}
