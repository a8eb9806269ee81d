package org.lockspring.redisson.internal;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;

/**
 * Lets Redisson wait for an RLock while callers of this process do. Old instances are
 * notified of each release, so a process that only polled would never get its turn on a
 * contended lock.
 */
final class RedissonWait implements AutoCloseable {

	/** Limits the delay if Redisson misses a release. */
	private static final Duration ROUND = Duration.ofSeconds(1);

	private final Runnable listener;

	private @Nullable CompletableFuture<Boolean> request;

	private @Nullable RedissonHold won;

	private boolean closed;

	/**
	 * Create a wait that has not begun.
	 * @param listener makes the callers ask for the lock again
	 */
	RedissonWait(Runnable listener) {
		this.listener = listener;
	}

	void begin(RedissonHold hold, Duration ttl) {
		CompletableFuture<Boolean> sent;
		synchronized (this) {
			if (this.closed || this.request != null || this.won != null) {
				return;
			}
			sent = hold.lock(ROUND, ttl);
			this.request = sent;
		}
		var unusedStage = sent.whenComplete((locked, ex) -> {
			boolean kept = end(Boolean.TRUE.equals(locked) ? hold : null);
			if (ex == null && kept) {
				this.listener.run();
			}
			else if (ex != null || locked) {
				var unused = hold.release();
			}
		});
	}

	private synchronized boolean end(@Nullable RedissonHold holder) {
		this.request = null;
		this.won = this.closed ? null : holder;
		return !this.closed;
	}

	synchronized boolean isWaiting() {
		return this.request != null;
	}

	/**
	 * Return the holder that has got the same RLock as a caller needs, who then has to
	 * release it. That of another tenant is released here.
	 */
	@Nullable RedissonHold take(RedissonHold needed) {
		RedissonHold taken = take();
		if (taken == null || taken.isOfSameLock(needed)) {
			return taken;
		}
		var unused = taken.release();
		return null;
	}

	private synchronized @Nullable RedissonHold take() {
		RedissonHold taken = this.won;
		this.won = null;
		return taken;
	}

	/**
	 * A request is not cancelled, because Redisson's own unlock could hit another holder.
	 */
	@Override
	public void close() {
		synchronized (this) {
			this.closed = true;
		}
		RedissonHold left = take();
		if (left != null) {
			var unused = left.release();
		}
	}

}
