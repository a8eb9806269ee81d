package org.lockspring.databases;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import org.awaitility.core.ConditionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/** The threads of one test. */
final class Callers {

	/**
	 * How long a test waits for a step that nothing should block. The system property
	 * shortens the run of a test that fails.
	 */
	static final Duration PATIENCE = Duration.ofSeconds(Long.getLong("test.patience-seconds", 20));

	private final List<Caller> started = new ArrayList<>();

	private final List<Holder> holders = new ArrayList<>();

	static ConditionFactory soon() {
		return await().atMost(PATIENCE).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(10));
	}

	/** Begin a call on a new thread. */
	Caller start(Runnable call) {
		Caller caller = new Caller(call);
		this.started.add(caller);
		caller.thread.start();
		return caller;
	}

	/** Make a call on a new thread. Fail if it throws an exception, or is blocked. */
	void complete(Runnable call) {
		start(call).assertSucceeds();
	}

	/**
	 * Begin a call on a new thread, and return when it pauses.
	 * @param call runs its argument at the point where it pauses
	 */
	Holder hold(Consumer<Runnable> call) {
		Holder holder = prepare(call);
		holder.awaitPause();
		return holder;
	}

	/** Like {@link #hold}, but return at once. */
	Holder prepare(Consumer<Runnable> call) {
		CompletableFuture<Boolean> paused = new CompletableFuture<>();
		CompletableFuture<Boolean> succeeds = new CompletableFuture<>();
		Holder holder = new Holder(start(() -> call.accept(() -> {
			paused.complete(true);
			if (!succeeds.join()) {
				throw new IllegalStateException("The holder rolls back");
			}
		})), paused, succeeds);
		this.holders.add(holder);
		return holder;
	}

	/** End what a failed test has left, so that the next one finds no locks. */
	void finish() throws InterruptedException {
		this.holders.forEach((holder) -> holder.succeeds().complete(true));
		for (Caller caller : this.started) {
			caller.thread.join(PATIENCE.toMillis());
			caller.interrupt();
		}
		this.holders.clear();
		this.started.clear();
	}

	/** A call on its own thread. */
	static final class Caller {

		private final CompletableFuture<Optional<Throwable>> failure = new CompletableFuture<>();

		private final Thread thread;

		private volatile boolean endedInterrupted;

		Caller(Runnable call) {
			this.thread = new Thread(() -> {
				Throwable thrown = catchThrowable(call::run);
				this.endedInterrupted = Thread.currentThread().isInterrupted();
				this.failure.complete(Optional.ofNullable(thrown));
			});
			this.thread.setDaemon(true);
		}

		/** Wait for the end, and return the exception, if any. */
		Optional<Throwable> outcome() {
			soon().alias("the call returns").until(this::isDone);
			return this.failure.join();
		}

		void assertSucceeds() {
			outcome().ifPresent((thrown) -> {
				throw new AssertionError("The call has failed", thrown);
			});
		}

		void assertFailsWith(Class<? extends Throwable> type) {
			assertThat(outcome().orElse(null)).isInstanceOf(type);
		}

		boolean isDone() {
			return this.failure.isDone();
		}

		/** Return whether the call waits inside the JVM, and not for a socket. */
		boolean isParked() {
			Thread.State state = this.thread.getState();
			return state == Thread.State.WAITING || state == Thread.State.TIMED_WAITING;
		}

		void interrupt() {
			this.thread.interrupt();
		}

		boolean endedInterrupted() {
			return this.endedInterrupted;
		}

	}

	/** A call that pauses, usually under a lock, until the test lets it go on. */
	record Holder(Caller caller, CompletableFuture<Boolean> paused, CompletableFuture<Boolean> succeeds) {

		void awaitPause() {
			soon().alias("the call gets its lock").until(() -> this.paused.isDone() || this.caller.isDone());
			if (!this.paused.isDone()) {
				this.caller.assertSucceeds();
			}
			assertThat(this.paused).as("the work has run").isDone();
		}

		/** Let the call go on, and wait until it has succeeded. */
		void commit() {
			this.succeeds.complete(true);
			this.caller.assertSucceeds();
		}

		/** Let the call go on, and wait until it has failed. */
		void resumeAndFailWith(Class<? extends Throwable> type) {
			this.succeeds.complete(true);
			this.caller.assertFailsWith(type);
		}

		/** Let the call throw an exception, and wait for its end. */
		void rollBack() {
			this.succeeds.complete(false);
			this.caller.assertFailsWith(IllegalStateException.class);
		}

	}

}
