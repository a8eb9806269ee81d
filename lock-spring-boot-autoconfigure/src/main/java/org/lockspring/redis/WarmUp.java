package org.lockspring.redis;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import org.lockspring.internal.LibraryTimer;

/**
 * Keeps the JVM's own work out of a timeout. Before its first connection, Lettuce loads
 * its classes and Netty's. On a busy machine this takes many seconds, in which a healthy
 * server would count as silent.
 */
final class WarmUp {

	private static final Duration STEP = Duration.ofMillis(100);

	private WarmUp() {
	}

	/**
	 * Return a future that completes after a delay, unless it is cancelled. A step in
	 * which the JVM loads a class adds to the rest of the delay. It would not be enough
	 * to skip that step: a slow JVM also takes seconds to generate one of Lettuce's
	 * proxies.
	 */
	static CompletableFuture<Boolean> excludedFrom(Duration delay) {
		CompletableFuture<Boolean> end = new CompletableFuture<>();
		// The caller can be an event loop, which must not load the management classes
		LibraryTimer.execute(() -> countDown(end, delay, loadedClasses()));
		return end;
	}

	private static void countDown(CompletableFuture<Boolean> end, Duration left, long loadedBefore) {
		if (left.isZero() || left.isNegative()) {
			end.complete(true);
		}
		else if (!end.isDone()) {
			var unused = LibraryTimer.schedule(STEP.toNanos(), () -> {
				long loaded = loadedClasses();
				countDown(end, (loaded == loadedBefore) ? left.minus(STEP) : left.plus(STEP), loaded);
			});
		}
	}

	private static long loadedClasses() {
		return ManagementFactory.getClassLoadingMXBean().getTotalLoadedClassCount();
	}

}
