package org.lockspring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.LibraryTimer;
import org.lockspring.internal.Timeouts;

/**
 * Asks for a connection on one thread, on behalf of all requests that need it, and sends
 * them in their order. A connection factory holds its lock while it connects, so callers
 * would block and time out one after the other, and an event loop could deadlock.
 * <p>
 * The attempt cannot be aborted. Requests give up without being sent, and later ones wait
 * for the same attempt.
 *
 * @param <C> the connection
 */
final class ConnectionAttempt<C> {

	private final Supplier<C> connect;

	private final Duration limit;

	/** Guarded by this object's monitor, under which the next two fields change too. */
	private @Nullable Batch<C> waiting;

	private volatile boolean running;

	private volatile boolean overdue;

	/** Whether there has been a connection, so that the client's classes are loaded. */
	private volatile boolean warm;

	ConnectionAttempt(Supplier<C> connect, Duration limit) {
		this.connect = connect;
		this.limit = limit;
	}

	/** Return whether a request that is sent in another way could overtake one here. */
	boolean isRunning() {
		return this.running;
	}

	/** Return whether requests have given up on an attempt that still runs. */
	boolean isOverdue() {
		return this.overdue;
	}

	/** Send a request as soon as there is a connection. Does not block. */
	<T> CompletableFuture<T> send(Function<C, CompletableFuture<T>> request) {
		CompletableFuture<C> turn = new CompletableFuture<>();
		CompletableFuture<T> response = turn.thenCompose(request);
		if (add(turn)) {
			LibraryTimer.execute(this::run);
		}
		return response;
	}

	/** Return whether an attempt must be started. */
	private synchronized boolean add(CompletableFuture<C> turn) {
		if (this.waiting == null) {
			CompletableFuture<Boolean> alarm = this.warm ? Timeouts.after(this.limit) : WarmUp.excludedFrom(this.limit);
			this.waiting = new Batch<>(alarm, new ArrayList<>());
			var unused = alarm.thenRunAsync(this::expire, LibraryTimer::execute);
		}
		this.waiting.turns().add(turn);
		boolean idle = !this.running;
		this.running = true;
		return idle;
	}

	private void run() {
		do {
			try {
				C connection = this.connect.get();
				this.warm = true;
				take().forEach((turn) -> turn.complete(connection));
			}
			catch (RuntimeException | Error ex) {
				take().forEach((turn) -> turn.completeExceptionally(ex));
			}
		}
		while (hasMore());
	}

	private synchronized List<CompletableFuture<C>> take() {
		Batch<C> batch = this.waiting;
		this.waiting = null;
		this.overdue = false;
		if (batch == null) {
			return List.of();
		}
		batch.alarm().cancel(false);
		return batch.turns();
	}

	private synchronized boolean hasMore() {
		this.running = this.waiting != null;
		return this.running;
	}

	private void expire() {
		List<CompletableFuture<C>> late;
		synchronized (this) {
			if (this.waiting == null || !this.waiting.alarm().isDone()) {
				return;
			}
			late = take();
			this.overdue = true;
		}
		TimeoutException timeout = new TimeoutException();
		late.forEach((turn) -> turn.completeExceptionally(timeout));
	}

	/** Requests that give up together, when the first has waited for the limit. */
	private record Batch<C>(CompletableFuture<Boolean> alarm, List<CompletableFuture<C>> turns) {
	}

}
