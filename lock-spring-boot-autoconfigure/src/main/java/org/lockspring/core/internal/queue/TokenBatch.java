package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockEntry;
import org.lockspring.fencing.FencingToken;

/**
 * The unused tokens of one entry. One request issues a token for each caller that is
 * already waiting, so that they pass the lock to each other without the store.
 * <p>
 * A caller that arrives later must not get one: the store may have lost the entry, and a
 * rival may have finished with a larger token before that caller began. For one that was
 * waiting, such a loss is like a stall after its grant, and the guard refuses it.
 *
 * @param next the smallest unused token
 * @param last the largest token of the entry
 * @param ttl the ttl of the callers
 * @param sentAt when the request was sent
 * @param until the latest time at which the entry still lasts for that ttl
 */
record TokenBatch(long next, long last, Duration ttl, long sentAt, long until) {

	/**
	 * A store that has lost its counter continues at its clock, in microseconds. A batch
	 * must not be further ahead of that clock than a request takes.
	 */
	private static final int MAX_SIZE = 64;

	/**
	 * Return how many tokens to ask for.
	 * @param waiting the requests of the callers, in their order
	 * @param ttl the ttl of the first one
	 */
	static int size(Stream<LockRequest> waiting, Duration ttl, Limits limits) {
		long limit = limits.enabled() ? Math.min(MAX_SIZE, Math.max(0L, limits.maxConsecutive()) + 1) : 1;
		return (int) Math.max(1, waiting.limit(limit).takeWhile((request) -> fits(request, ttl)).count());
	}

	private static boolean fits(LockRequest request, Duration ttl) {
		return request.mode() == LockMode.CORRECTNESS && ttl.equals(request.ttl());
	}

	/**
	 * Return the ttl of an entry with several tokens. It includes time for the
	 * hand-overs, so that the last caller has its full ttl too. That margin is small,
	 * because the entry of a crashed holder blocks others meanwhile.
	 */
	static Duration entryTtl(Duration ttl, Limits limits) {
		return ttl.plusMillis(Math.max(0, Math.min(limits.maxTime().toMillis(), ttl.toMillis() / 20)));
	}

	/** Return the tokens of a new entry; {@code null} if it has none. */
	static @Nullable TokenBatch of(LockEntry entry, Duration ttl, long sentAt, long until) {
		FencingToken first = entry.fencingToken();
		return (first != null) ? new TokenBatch(first.value(), first.value() + entry.tokens() - 1, ttl, sentAt, until)
				: null;
	}

	/**
	 * Return whether a caller can get the next token.
	 * @param since when it began to wait
	 */
	boolean serves(LockRequest request, long since, long now) {
		return fits(request, this.ttl) && isIssuedAfter(since) && now <= this.until;
	}

	boolean isIssuedAfter(long time) {
		return time <= this.sentAt;
	}

	/** Return the tokens after the next one; {@code null} if there are none. */
	@Nullable TokenBatch rest() {
		return (this.next < this.last) ? new TokenBatch(this.next + 1, this.last, this.ttl, this.sentAt, this.until)
				: null;
	}

}
