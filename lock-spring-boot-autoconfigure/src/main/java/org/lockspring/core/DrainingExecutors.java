package org.lockspring.core;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RunnableScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

import org.lockspring.internal.PrivateMember;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.SingletonBeanRegistry;

/**
 * The executors that finish their tasks at the shutdown. Spring waits for them only when
 * it destroys the beans, and the connections to the stores are closed by then. They are
 * not shut down earlier, because they would then reject the tasks of other beans.
 */
final class DrainingExecutors {

	private final List<Draining> executors;

	private boolean wereIdle;

	/**
	 * Find the executors that exist, and begin their periods.
	 * @param defaultEnd until when to wait for a queue without a period, on the monotonic
	 * clock
	 */
	DrainingExecutors(SingletonBeanRegistry beans, long defaultEnd) {
		this.executors = Stream.of(beans.getSingletonNames())
			.map(beans::getSingleton)
			.filter(Objects::nonNull)
			.map((bean) -> Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(bean), bean))
			.flatMap((bean) -> pool(bean, defaultEnd).or(() -> threads(bean)).stream())
			.toList();
	}

	private static Optional<Draining> pool(Object bean, long defaultEnd) {
		if (!PrivateMember.EXECUTOR_WAITS.get(bean).orElse(false).equals(true)
				|| !(PrivateMember.EXECUTOR_POOL.get(bean).orElse(null) instanceof ThreadPoolExecutor pool)) {
			return Optional.empty();
		}
		long millis = (long) PrivateMember.EXECUTOR_PERIOD.get(bean).orElse(0L);
		LongPredicate hasQueued = (pool instanceof ScheduledThreadPoolExecutor scheduler) ? drain(scheduler)
				: (left) -> !pool.getQueue().isEmpty();
		if (millis <= 0 && !hasQueued.test(0)) {
			// Spring would not wait either, and the task may run until a bean is
			// destroyed
			return Optional.empty();
		}
		return Optional.of(new Draining((millis > 0) ? after(millis) : defaultEnd,
				(left) -> hasQueued.test(left) || pool.getActiveCount() > 0));
	}

	/** Spring Boot uses such executors for virtual threads. */
	private static Optional<Draining> threads(Object bean) {
		return PrivateMember.EXECUTOR_THREADS.get(bean)
			.map((threads) -> new Draining(after((long) PrivateMember.EXECUTOR_TIMEOUT.get(bean).orElse(0L)),
					(left) -> !((Collection<?>) threads).isEmpty()));
	}

	private static long after(long millis) {
		// Long.MAX_VALUE is a common way to wait without a limit
		return System.nanoTime() + Math.min(TimeUnit.MILLISECONDS.toNanos(millis), Duration.ofDays(365).toNanos());
	}

	/**
	 * Return a test for queued tasks that a scheduler would run after its shutdown. Like
	 * that shutdown, the test cancels periodic tasks. It waits only for the delays that
	 * have already begun, because a trigger adds another one after each run.
	 */
	private static LongPredicate drain(ScheduledThreadPoolExecutor scheduler) {
		Set<Runnable> delayed = scheduler.getExecuteExistingDelayedTasksAfterShutdownPolicy()
				? Set.copyOf(scheduler.getQueue()) : Set.of();
		return (left) -> {
			boolean queued = false;
			for (Runnable task : scheduler.getQueue()) {
				if (task instanceof RunnableScheduledFuture<?> next && !next.isCancelled()) {
					if (!next.isPeriodic()) {
						queued |= next.getDelay(TimeUnit.NANOSECONDS) <= (delayed.contains(task) ? left : 0);
					}
					else if (!scheduler.getContinueExistingPeriodicTasksAfterShutdownPolicy()) {
						next.cancel(false);
					}
				}
			}
			return queued;
		};
	}

	/**
	 * Return whether each executor has no task left, or has used up its period. It takes
	 * two calls in a row, because a pool does not show a task that a thread has just
	 * taken from the queue.
	 */
	boolean areDone() {
		boolean before = this.wereIdle || this.executors.isEmpty();
		this.wereIdle = this.executors.stream().noneMatch(Draining::isBusy);
		return before && this.wereIdle;
	}

	/**
	 * One executor.
	 *
	 * @param end when its period ends
	 * @param hasTasks tells whether a task runs, or will start in so many nanoseconds
	 */
	private record Draining(long end, LongPredicate hasTasks) {

		boolean isBusy() {
			long left = this.end - System.nanoTime();
			return left > 0 && this.hasTasks.test(left);
		}

	}

}
