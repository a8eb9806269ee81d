package org.lockspring.internal.redisson;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockEntry.Ownership;
import org.redisson.api.RLock;
import org.redisson.api.RLockAsync;
import org.redisson.api.RedissonClient;
import org.redisson.client.RedisException;

import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.ClassUtils;

/**
 * One holder of an {@link RLock}. It uses only Redisson's API, and always names a lease
 * time: the watchdog would keep a lock whose lease has ended. No method blocks.
 */
final class RedissonHold {

	/** Redisson 3.24 has only the blocking method. */
	private static final boolean ASKS_ASYNC = ClassUtils.hasMethod(RLockAsync.class, "isHeldByThreadAsync", long.class);

	private static final Duration FIRST_PAUSE = Duration.ofMillis(100);

	private final RLock lock;

	private final Executor blocking;

	/** A lease is not bound to a thread, and no thread has a negative id. */
	private final long id = ThreadLocalRandom.current().nextLong(Long.MIN_VALUE, 0);

	private final AtomicReference<CompletableFuture<?>> latest = new AtomicReference<>(CompletableFuture.allOf());

	/** Create a holder that holds nothing yet. */
	RedissonHold(RedissonClient client, String name, Executor blocking) {
		// No other holder may use this object, because it remembers a lease time
		this.lock = client.getLock(name);
		this.blocking = blocking;
	}

	/** Acquire or re-enter the lock, without waiting. */
	CompletableFuture<Boolean> tryLock(Duration ttl) {
		return inTurn(() -> lock(Duration.ZERO, ttl));
	}

	/**
	 * Acquire or re-enter the lock.
	 * @return Redisson's own future, whose cancellation ends the wait
	 */
	CompletableFuture<Boolean> lock(Duration waitTime, Duration ttl) {
		return this.lock.tryLockAsync(waitTime.toMillis(), ttl.toMillis(), TimeUnit.MILLISECONDS, this.id)
			.toCompletableFuture();
	}

	/**
	 * Set the ttl by re-entering the lock, which is the only way that compares the owner.
	 * A re-entry also acquires a lock that was lost just before. Leaving it again then
	 * frees the lock, so that the last check reveals the loss.
	 */
	CompletableFuture<Ownership> renew(Duration ttl) {
		return inTurn(() -> ownership(isHeld().thenCompose((held) -> ifSo(held, () -> lock(Duration.ZERO, ttl)))
			.thenCompose((entered) -> ifSo(entered, this::unlock))
			.thenCompose((left) -> ifSo(left, this::isHeld))));
	}

	CompletableFuture<Ownership> release() {
		return inTurn(() -> ownership(unlockAll()));
	}

	/**
	 * Release the lock that a request without a response may have acquired, or may still
	 * acquire. After the ttl, Redis does that.
	 */
	void withdraw(Duration ttl) {
		withdraw(FIRST_PAUSE, ttl);
	}

	private void withdraw(Duration pause, Duration ttl) {
		var unused = release().whenComplete((found, ex) -> {
			if (found != Ownership.HELD && pause.compareTo(ttl) < 0) {
				CompletableFuture.delayedExecutor(pause.toMillis(), TimeUnit.MILLISECONDS, this.blocking)
					.execute(() -> withdraw(pause.multipliedBy(2), ttl));
			}
		});
	}

	/** Redisson counts re-entries, and a renewal that has failed may have left one. */
	private CompletableFuture<Boolean> unlockAll() {
		return unlock().thenCompose((held) -> ifSo(held,
				() -> isHeld().thenCompose((still) -> ifSo(still, this::unlockAll)).thenApply((again) -> true)));
	}

	private CompletableFuture<Boolean> unlock() {
		return falseIfNotOurs(this.lock.unlockAsync(this.id).thenApply((done) -> true));
	}

	private CompletableFuture<Boolean> isHeld() {
		return falseIfNotOurs(ASKS_ASYNC ? this.lock.isHeldByThreadAsync(this.id)
				: CompletableFuture.supplyAsync(() -> this.lock.isHeldByThread(this.id), this.blocking));
	}

	private CompletableFuture<Ownership> ownership(CompletableFuture<Boolean> held) {
		return held.thenCompose((ours) -> ours ? CompletableFuture.completedFuture(Ownership.HELD)
				: this.lock.isLockedAsync().thenApply((locked) -> locked ? Ownership.TAKEN : Ownership.EXPIRED));
	}

	/** Requests that overlapped would confuse the count of re-entries. */
	private <T> CompletableFuture<T> inTurn(Supplier<CompletableFuture<T>> request) {
		CompletableFuture<Boolean> done = new CompletableFuture<>();
		return this.latest.getAndSet(done)
			.thenCompose((previous) -> request.get())
			.exceptionallyCompose((ex) -> CompletableFuture.failedFuture(unavailable(ex)))
			.whenComplete((result, ex) -> done.complete(true));
	}

	private static CompletableFuture<Boolean> ifSo(boolean condition, Supplier<CompletableFuture<Boolean>> next) {
		return condition ? next.get() : CompletableFuture.completedFuture(false);
	}

	private static CompletableFuture<Boolean> falseIfNotOurs(CompletionStage<Boolean> request) {
		return request.toCompletableFuture().exceptionallyCompose((ex) -> {
			Throwable cause = NestedExceptionUtils.getMostSpecificCause(ex);
			return (cause instanceof IllegalMonitorStateException || isOtherData(cause))
					? CompletableFuture.completedFuture(false) : CompletableFuture.failedFuture(ex);
		});
	}

	private static boolean isOtherData(Throwable cause) {
		return cause.getClass() == RedisException.class
				&& String.valueOf(cause.getMessage()).contains("WRONGTYPE Operation");
	}

	/** Redisson's own message contains the key, which may be user input. */
	static LockUnavailableException unavailable(Throwable failure) {
		Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
		String problem = isOtherData(cause)
				? "Redis has other data under its name, such as a semaphore or a cached value. List only the names of RLocks"
				: "Redisson failed with " + cause.getClass().getSimpleName() + ". Check the RedissonClient's server";
		// Redisson has a subclass for each error that may pass
		return new LockUnavailableException("The RLock of a lock is unavailable (lock.redisson.names): " + problem,
				cause, cause.getClass() != RedisException.class);
	}

}
