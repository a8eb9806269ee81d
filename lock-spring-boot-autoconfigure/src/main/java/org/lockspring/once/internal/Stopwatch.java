package org.lockspring.once.internal;

import java.time.Duration;

/**
 * The time that elapses in this process, which no change of a clock affects.
 */
interface Stopwatch {

	/** Return the time since the start. */
	Duration elapsed();

	void sleep(Duration duration) throws InterruptedException;

	/** Return an instance that starts now. */
	static Stopwatch start() {
		long start = System.nanoTime();
		return new Stopwatch() {

			@Override
			public Duration elapsed() {
				return Duration.ofNanos(System.nanoTime() - start);
			}

			@Override
			public void sleep(Duration duration) throws InterruptedException {
				Thread.sleep(duration.toMillis() + 1);
			}

		};
	}

}
