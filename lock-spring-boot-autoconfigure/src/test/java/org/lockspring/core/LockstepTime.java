package org.lockspring.core;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

import org.lockspring.core.internal.section.BlockedCaller;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A virtual clock for exact assertions, also about blocking callers. Such a caller sends
 * its requests on its own thread, so the clock stands still after each timer until that
 * thread is idle again.
 */
public final class LockstepTime extends VirtualTime {

	private static final Duration PATIENCE = Duration.ofMinutes(1);

	private final List<Follower> followers = new CopyOnWriteArrayList<>();

	/**
	 * Start a call on its own thread, and return when it waits for a lock or has ended.
	 */
	<T> Future<T> start(Callable<T> call) {
		FutureTask<T> task = new FutureTask<>(call);
		Thread thread = new Thread(task, "blocking caller");
		thread.setDaemon(true);
		thread.start();
		keepInStep(thread, () -> false);
		return task;
	}

	/**
	 * Wait until a thread is idle, now and after each timer.
	 * @param resting whether the thread waits for something other than a lock
	 */
	public void keepInStep(Thread thread, BooleanSupplier resting) {
		this.followers.add(new Follower(thread, resting));
		settle();
	}

	/** Let time pass, and assert that a condition becomes true in the last nanosecond. */
	public void expectAfter(Duration duration, BooleanSupplier condition) {
		advance(duration.minusNanos(1));
		assertThat(condition.getAsBoolean()).as("the condition just before %s", duration).isFalse();
		advance(Duration.ofNanos(1));
		assertThat(condition.getAsBoolean()).as("the condition after %s", duration).isTrue();
	}

	@Override
	public void advance(Duration duration) {
		settle();
		super.advance(duration);
	}

	@Override
	public synchronized Future<?> schedule(long delay, Runnable task) {
		return super.schedule(delay, () -> {
			task.run();
			settle();
		});
	}

	private void settle() {
		this.followers.forEach(Follower::settle);
	}

	record Follower(Thread thread, BooleanSupplier resting) {

		void settle() {
			if (awaitPause() instanceof BlockedCaller caller) {
				// A thread that has been woken looks parked until it gets a processor
				CompletableFuture.runAsync(() -> {
				}, caller).join();
				awaitPause();
			}
		}

		/** Return what the thread is parked on, if anything. */
		private Object awaitPause() {
			long start = System.nanoTime();
			while (System.nanoTime() - start < PATIENCE.toNanos()) {
				Object blocker = LockSupport.getBlocker(this.thread);
				if (blocker instanceof BlockedCaller || !this.thread.isAlive() || this.resting.getAsBoolean()) {
					return blocker;
				}
				LockSupport.parkNanos(50_000);
			}
			throw new AssertionError("Thread '%s' is still busy after %s".formatted(this.thread.getName(), PATIENCE));
		}

	}

}
