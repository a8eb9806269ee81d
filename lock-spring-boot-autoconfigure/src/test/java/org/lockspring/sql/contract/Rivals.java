package org.lockspring.sql.contract;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The other threads of one test. */
final class Rivals {

	static final int PATIENCE_SECONDS = 30;

	private final ExecutorService threads = Executors.newCachedThreadPool((task) -> {
		Thread thread = new Thread(task, "sql-contract");
		thread.setDaemon(true);
		return thread;
	});

	private final List<CompletableFuture<?>> pauses = new ArrayList<>();

	<T> Future<T> start(Callable<T> work) {
		return this.threads.submit(work);
	}

	/** Run work on another thread, which has no transaction. */
	<T> T call(Callable<T> work) {
		return result(start(work));
	}

	/** Start three threads at once, and return their results. */
	<T> List<T> race(Supplier<Callable<T>> rival) {
		CyclicBarrier start = new CyclicBarrier(3);
		List<Future<T>> running = new ArrayList<>();
		for (int i = 0; i < start.getParties(); i++) {
			Callable<T> work = rival.get();
			running.add(start(() -> {
				start.await();
				return work.call();
			}));
		}
		return running.stream().map(Rivals::result).toList();
	}

	/**
	 * Start work, and return when it has reached the pause that it receives.
	 * @return lets the work continue, and waits for its end
	 */
	Runnable pause(Consumer<Runnable> work) {
		CompletableFuture<Void> reached = new CompletableFuture<>();
		CompletableFuture<Void> resumed = new CompletableFuture<>();
		this.pauses.add(resumed);
		CompletableFuture<Void> ended = CompletableFuture.runAsync(() -> work.accept(() -> {
			reached.complete(null);
			resumed.join();
		}), this.threads);
		result(CompletableFuture.anyOf(reached, ended));
		return () -> {
			resumed.complete(null);
			result(ended);
		};
	}

	/** A slow machine can make this pass by mistake, but never fail. */
	static void assertWaits(Future<?> work) {
		assertThatExceptionOfType(TimeoutException.class).as("waits for the open transaction")
			.isThrownBy(() -> work.get(200, TimeUnit.MILLISECONDS));
	}

	static void await(String description, BooleanSupplier condition) {
		long start = System.nanoTime();
		while (!condition.getAsBoolean()) {
			assertThat(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start)).as("seconds until " + description)
				.isLessThan(PATIENCE_SECONDS);
			LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
		}
	}

	static <T> T result(Future<T> work) {
		try {
			return work.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
		}
		catch (ExecutionException ex) {
			if (ex.getCause() instanceof RuntimeException cause) {
				throw cause;
			}
			throw new AssertionError(ex.getCause());
		}
		catch (InterruptedException | TimeoutException ex) {
			throw new AssertionError("The call has not ended", ex);
		}
	}

	void close() throws InterruptedException {
		this.pauses.forEach((pause) -> pause.complete(null));
		this.threads.shutdown();
		assertThat(this.threads.awaitTermination(PATIENCE_SECONDS, TimeUnit.SECONDS)).as("all calls have ended")
			.isTrue();
	}

}
