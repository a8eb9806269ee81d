package org.lockspring.autoconfigure.internal.annotation;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.FixedDelayTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.TaskSchedulerRouter;

/**
 * Warns about scheduled methods that can occupy all threads of the scheduler while they
 * wait for their locks, so that no other scheduled method runs.
 */
final class LockScheduleCheck {

	private LockScheduleCheck() {
	}

	/** Report the methods if they can occupy the whole scheduler. */
	static void check(ListableBeanFactory beanFactory, Stream<LockedMethod> methods, Reporter reporter) {
		List<LockedMethod> waiting = methods.filter(LockScheduleCheck::waitsOnScheduler).toList();
		if (waiting.isEmpty() || beanFactory.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, false,
				false).length == 0) {
			return;
		}
		Object scheduler = scheduler(beanFactory);
		if (scheduler instanceof SimpleAsyncTaskScheduler) {
			// It starts a thread for each run, but uses one thread for all fixed delays
			boolean shared = fixedDelays(beanFactory) > 1;
			waiting = waiting.stream().filter((method) -> shared && hasFixedDelay(method)).toList();
		}
		if (!waiting.isEmpty() && waiting.size() >= threads(scheduler)) {
			reporter.report(new Report(Risk.BLOCKED_SCHEDULER, false,
					waiting.stream()
						.map((method) -> method + " for " + waitTime(method))
						.collect(Collectors.joining(", ")),
					"these scheduled methods may wait for their locks and occupy all threads of the scheduler, so "
							+ "other scheduled methods cannot run meanwhile",
					((scheduler instanceof SimpleAsyncTaskScheduler) ? "Use a fixed rate or a cron expression"
							: "Raise spring.task.scheduling.pool.size, or use virtual threads "
									+ "(spring.threads.virtual.enabled=true) with a fixed rate or a cron expression")
							+ ". If a run may be left out, set waitTime = \"0s\" with onBusy = OnBusy.SKIP instead"));
		}
	}

	private static boolean waitsOnScheduler(LockedMethod method) {
		return !waitTime(method).isZero() && !method.isReactive()
				&& !AnnotatedElementUtils.hasAnnotation(method.method(), Async.class)
				&& !AnnotatedElementUtils.hasAnnotation(method.type(), Async.class)
				&& schedules(method).findAny().isPresent();
	}

	private static Duration waitTime(LockedMethod method) {
		return method.locks()
			.stream()
			.map((lock) -> lock.request().waitTime())
			.filter(Objects::nonNull)
			.max(Comparator.naturalOrder())
			.orElse(Duration.ZERO);
	}

	private static boolean hasFixedDelay(LockedMethod method) {
		return schedules(method).anyMatch((scheduled) -> scheduled.getLong("fixedDelay") >= 0
				|| !scheduled.getString("fixedDelayString").isEmpty());
	}

	private static Stream<MergedAnnotation<Scheduled>> schedules(LockedMethod method) {
		return MergedAnnotations.from(method.method())
			.stream(Scheduled.class)
			.filter((scheduled) -> scheduled.getString("scheduler").isEmpty());
	}

	/** Return the scheduler that Spring uses for a method that names none. */
	private static @Nullable Object scheduler(ListableBeanFactory beanFactory) {
		TaskScheduler scheduler = beanFactory.getBeanProvider(TaskScheduler.class).getIfUnique();
		if (scheduler == null && beanFactory.containsBean(TaskSchedulerRouter.DEFAULT_TASK_SCHEDULER_BEAN_NAME)) {
			return beanFactory.getBean(TaskSchedulerRouter.DEFAULT_TASK_SCHEDULER_BEAN_NAME);
		}
		return (scheduler != null) ? scheduler
				: beanFactory.getBeanProvider(ScheduledExecutorService.class).getIfUnique();
	}

	private static int threads(@Nullable Object scheduler) {
		if (scheduler == null || scheduler instanceof SimpleAsyncTaskScheduler) {
			return 1; // without a scheduler, Spring creates one with a single thread
		}
		Object executor = (scheduler instanceof ThreadPoolTaskScheduler pool) ? pool.getScheduledExecutor() : scheduler;
		return (executor instanceof ScheduledThreadPoolExecutor pool) ? pool.getCorePoolSize() : Integer.MAX_VALUE;
	}

	private static long fixedDelays(ListableBeanFactory beanFactory) {
		return beanFactory.getBeanProvider(ScheduledTaskHolder.class)
			.stream()
			.flatMap((holder) -> holder.getScheduledTasks().stream())
			.filter((task) -> task.getTask() instanceof FixedDelayTask)
			.count();
	}

}
