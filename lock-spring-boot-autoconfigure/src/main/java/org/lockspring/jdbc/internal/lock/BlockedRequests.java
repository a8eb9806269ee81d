package org.lockspring.jdbc.internal.lock;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;

import org.lockspring.LockUnavailableException;
import org.lockspring.internal.LibraryThreads;
import org.lockspring.internal.LibraryTimer;
import org.lockspring.jdbc.internal.RowBlockedException;

import org.springframework.dao.DataAccessException;

/**
 * Retries the requests whose rows another transaction has locked, until a timeout. If
 * they waited in the database, they would occupy the connections and the renewal threads
 * that all other locks need.
 */
final class BlockedRequests implements AutoCloseable {

	private static final long MIN_PAUSE = Duration.ofMillis(1).toNanos();

	private static final long MAX_PAUSE = Duration.ofMillis(200).toNanos();

	private final long timeout;

	private final AtomicInteger blocked = new AtomicInteger();

	/** One thread, so that its retries never need more than one connection. */
	private final LibraryThreads retries = LibraryThreads.atMost(1, "lock-jdbc-retry");

	BlockedRequests(Duration timeout) {
		this.timeout = timeout.toNanos();
	}

	/**
	 * Return whether a statement may wait briefly for its row. None may while a request
	 * is blocked, because the waits for many rows would add up.
	 */
	boolean allowsWait() {
		return this.blocked.get() == 0;
	}

	/**
	 * Send a request, and retry it on the calling thread, by which a data source may
	 * choose its database or schema.
	 */
	<T> T await(Supplier<T> request) {
		long start = System.nanoTime();
		try {
			return request.get();
		}
		catch (RowBlockedException ex) {
			this.blocked.incrementAndGet();
			try {
				return retryHere(request, start, ex);
			}
			finally {
				this.blocked.decrementAndGet();
			}
		}
	}

	private <T> T retryHere(Supplier<T> request, long start, RowBlockedException first) {
		RowBlockedException latest = first;
		while (true) {
			LockSupport.parkNanos(pause(start));
			if (isOverdue(start) || Thread.currentThread().isInterrupted()) {
				throw latest;
			}
			try {
				return request.get();
			}
			catch (RowBlockedException ex) {
				latest = ex;
			}
		}
	}

	/**
	 * Send a request, and retry it in the background.
	 * @param failure translates the error with which the request ends
	 */
	<T> CompletionStage<T> send(Supplier<T> request, Function<DataAccessException, LockUnavailableException> failure) {
		long start = System.nanoTime();
		try {
			return CompletableFuture.completedFuture(request.get());
		}
		catch (RowBlockedException ex) {
			this.blocked.incrementAndGet();
			CompletableFuture<T> response = new CompletableFuture<>();
			retryLater(request, start, ex, response);
			return response.whenComplete((result, error) -> this.blocked.decrementAndGet())
				.exceptionallyCompose((error) -> CompletableFuture.failedFuture(
						(error.getCause() instanceof DataAccessException cause) ? failure.apply(cause) : error));
		}
		catch (DataAccessException ex) {
			throw failure.apply(ex);
		}
	}

	private <T> void retryLater(Supplier<T> request, long start, RowBlockedException latest,
			CompletableFuture<T> response) {
		Runnable retry = () -> {
			try {
				if (isOverdue(start) || this.retries.isClosed()) {
					response.completeExceptionally(latest);
				}
				else {
					response.complete(request.get());
				}
			}
			catch (RuntimeException | Error ex) {
				if (ex instanceof RowBlockedException failure) {
					retryLater(request, start, failure, response);
				}
				else {
					response.completeExceptionally(ex);
				}
			}
		};
		// Also after the close, because a caller waits for the response
		Future<?> unused = LibraryTimer.schedule(pause(start), this.retries, retry);
	}

	private boolean isOverdue(long start) {
		return System.nanoTime() - start > this.timeout;
	}

	/** A row that has been locked for long is likely to stay locked. */
	private static long pause(long start) {
		long pause = Math.max(MIN_PAUSE, Math.min(MAX_PAUSE, (System.nanoTime() - start) / 2));
		return ThreadLocalRandom.current().nextLong(pause / 2, pause);
	}

	/** Let the pending requests fail instead of being retried. */
	@Override
	public void close() {
		this.retries.close();
	}

}
