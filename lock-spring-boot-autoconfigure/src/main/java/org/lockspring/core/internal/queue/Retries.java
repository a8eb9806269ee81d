package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.DoubleSupplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.backend.Acquisition.Busy;
import org.lockspring.backend.LockBackend.Subscription;

/**
 * When a process that waits for a lock asks the store again: after a pause, or after the
 * signal of a release. Part of a {@link LockStateMachine}.
 */
final class Retries {

	private long retryAt;

	/** Most locks are never busy, and need none. */
	private @Nullable Backoff backoff;

	private @Nullable CompletableFuture<@Nullable Subscription> subscription;

	/** Whether a signal has arrived since the latest request, and since listening. */
	private boolean signalled;

	private boolean signalsWork;

	long next() {
		return this.retryAt;
	}

	void at(long time) {
		this.retryAt = time;
	}

	void notAfter(long time) {
		this.retryAt = Math.min(this.retryAt, time);
	}

	void asking() {
		this.signalled = false;
	}

	void granted() {
		if (this.backoff != null) {
			this.backoff.reset();
		}
	}

	void busy(Busy answer, long sentAt, long now) {
		backoff().busy(answer.owner(), sentAt, now);
	}

	/**
	 * Plan the next request after an answer that was not a grant.
	 * @param handicap the pause if a release was signalled meanwhile
	 */
	void pause(boolean unavailable, long handicap, DoubleSupplier random, long now) {
		if (unavailable) {
			backoff().unavailable();
		}
		long pause = backoff().next(now, this.signalsWork);
		this.retryAt = now + (this.signalled ? handicap : (long) (pause * (1 + random.getAsDouble()) / 2));
	}

	/** Ask no later than when the holder's entry expires. */
	void expectExpiry(Duration left, long now) {
		notAfter(now + Math.max(left.toNanos(), Backoff.MIN_PAUSE / 10));
	}

	void signal() {
		this.signalled = true;
		this.signalsWork = true;
		backoff().signalled();
	}

	void listen(String name, LockMode mode, List<Effect> effects) {
		if (this.subscription == null) {
			this.subscription = new CompletableFuture<>();
			effects.add(new Effect.Listen(name, mode, this.subscription));
		}
	}

	void stopListening(List<Effect> effects) {
		if (this.subscription != null) {
			effects.add(new Effect.StopListening(this.subscription));
			this.subscription = null;
			this.signalsWork = false;
		}
	}

	private Backoff backoff() {
		if (this.backoff == null) {
			this.backoff = new Backoff();
		}
		return this.backoff;
	}

}
