package org.lockspring.benchmarks;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;

/** Threads that repeat some work without a pause. */
final class Loops implements AutoCloseable {

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private volatile boolean ended;

	/**
	 * Run each loop on its own thread, and return how fast a counter rises per second.
	 */
	double measure(List<Runnable> loops, Duration time, LongSupplier counter)
			throws InterruptedException, ExecutionException {
		this.ended = false;
		List<Future<?>> running = new ArrayList<>();
		loops.forEach((loop) -> running.add(this.threads.submit(() -> repeat(loop))));
		// Threads start, and the pool validates connections that were idle
		Thread.sleep(time.toMillis() / 5);
		long before = counter.getAsLong();
		long start = System.nanoTime();
		Thread.sleep(time.toMillis());
		double measured = (counter.getAsLong() - before) * 1e9 / (System.nanoTime() - start);
		this.ended = true;
		for (Future<?> thread : running) {
			thread.get();
		}
		return measured;
	}

	private void repeat(Runnable loop) {
		while (!this.ended) {
			loop.run();
		}
	}

	@Override
	public void close() {
		this.ended = true;
		this.threads.shutdown();
	}

}
