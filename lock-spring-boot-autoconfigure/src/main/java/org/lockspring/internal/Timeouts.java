package org.lockspring.internal;

import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import org.jspecify.annotations.Nullable;

/**
 * Timeouts for futures. Those of {@link CompletableFuture} run on one thread for the
 * whole JVM, which any fallback of the application can block.
 */
public final class Timeouts {

	private Timeouts() {
	}

	/** Let a future fail with a {@link TimeoutException} unless it is done in time. */
	public static <T extends @Nullable Object> CompletableFuture<T> limit(CompletableFuture<T> future,
			Duration timeout) {
		return unlessDone(future, timeout, () -> future.completeExceptionally(new TimeoutException()));
	}

	/** Complete a future with a value unless it is done in time. */
	public static <T> CompletableFuture<T> orElse(CompletableFuture<T> future, T value, Duration timeout) {
		return unlessDone(future, timeout, () -> future.complete(value));
	}

	/** Return a future that completes after a delay, unless it is cancelled. */
	public static CompletableFuture<Boolean> after(Duration delay) {
		return orElse(new CompletableFuture<>(), true, delay);
	}

	private static <T extends @Nullable Object> CompletableFuture<T> unlessDone(CompletableFuture<T> future,
			Duration timeout, Runnable action) {
		if (!future.isDone()) {
			Future<?> alarm = LibraryTimer.schedule(TimeUnit.NANOSECONDS.convert(timeout), action);
			var unused = future.handle((result, failure) -> alarm.cancel(false));
		}
		return future;
	}

	/** As {@code limit(future, timeout).join()}, without the help of another thread. */
	public static <T extends @Nullable Object> T join(CompletableFuture<T> future, Duration timeout) {
		if (!await(future, timeout)) {
			future.completeExceptionally(new TimeoutException());
		}
		return future.join();
	}

	/**
	 * Wait for a future. An interrupt does not end the wait, and stays set.
	 * @return whether the future is done, in any way
	 */
	public static boolean await(Future<?> future, Duration timeout) {
		long deadline = System.nanoTime() + TimeUnit.NANOSECONDS.convert(timeout);
		boolean interrupted = false;
		try {
			while (true) {
				try {
					future.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
					return true;
				}
				catch (ExecutionException | CancellationException | TimeoutException ex) {
					return future.isDone();
				}
				catch (InterruptedException ex) {
					interrupted = true;
				}
			}
		}
		finally {
			if (interrupted) {
				Thread.currentThread().interrupt();
			}
		}
	}

}
