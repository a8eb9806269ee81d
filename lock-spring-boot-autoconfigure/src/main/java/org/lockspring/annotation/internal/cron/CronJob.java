package org.lockspring.annotation.internal.cron;

import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LockSettings;
import org.lockspring.internal.Memo;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.scheduling.SchedulingAwareRunnable;
import org.springframework.scheduling.config.CronTask;

/** The task of a locked cron method, which calls it only after taking its tick. */
public final class CronJob implements SchedulingAwareRunnable {

	private static final Log logger = LogFactory.getLog(CronJob.class);

	private static final Duration MAX_TTL = Duration.ofDays(1);

	private final Runnable call;

	private final PlannedTicks ticks;

	private final AsyncTicks async = new AsyncTicks();

	private final String beanName;

	private final Object bean;

	private final Supplier<TickRules> rules;

	/** Empty if the method takes no ticks. */
	private final Supplier<Optional<LockBackend>> store;

	private CronJob(CronTask task, String beanName, Object bean, Supplier<TickRules> rules) {
		this.call = task.getRunnable();
		this.ticks = new PlannedTicks(task);
		this.beanName = beanName;
		this.bean = bean;
		this.rules = Memo.of(rules);
		this.store = Memo.of(() -> Optional.of(this.rules.get()).filter(TickRules::wantsTicks).map(TickRules::store));
	}

	/**
	 * Return the task to schedule in place of Spring's.
	 * @param rules called at the first tick, when the beans of the locks exist
	 */
	public static CronTask around(CronTask task, String beanName, Object bean, Method method,
			Supplier<TickRules> rules) {
		CronJob job = new CronJob(task, beanName, bean, rules);
		job.async.attach(bean, method);
		return new CronTask(job, job.ticks);
	}

	@Override
	public void run() {
		Instant tick = this.ticks.pollDue();
		if (tick == null || this.store.get().isEmpty()) {
			this.call.run();
			return;
		}
		Duration twoPeriods = Duration.between(tick, this.ticks.after(this.ticks.after(tick)));
		TickEntry entry = new TickEntry(this.store.get().orElseThrow(), name(), tick,
				twoPeriods.isZero() ? MAX_TTL : Collections.min(List.of(twoPeriods, MAX_TTL)));
		if (take(entry, tick)) {
			TakenTick taken = new TakenTick(method(), tick, entry);
			taken.follow(() -> {
				this.async.submit(taken, this.call);
				return null;
			});
		}
	}

	/** Jobs can share a key, and beans of one class can have different keys. */
	private String name() {
		Object target = this.bean;
		for (Object inner = target; inner != null; inner = AopProxyUtils.getSingletonTarget(inner)) {
			target = inner;
		}
		// The only possible parameter is that of a suspending function
		String keys = method().locks(target, new Object[method().method().getParameterCount()])
			.stream()
			.map((lock) -> lock.request().key())
			.collect(Collectors.joining(", ", "[", "]"));
		return StoredNames.ofTicks(this.rules.get().beans().getBean(LockSettings.class).namespace())
			.of(this.beanName + "#" + method().method().getName() + keys);
	}

	/** Return whether to call the method. A failure must not cost a run. */
	private boolean take(TickEntry entry, Instant tick) {
		Instant taken;
		try {
			taken = entry.take();
		}
		catch (RuntimeException ex) {
			logger.warn("%s cannot tell whether another instance has run its tick of %s, so its lock decides alone. %s"
				.formatted(method(), tick, ex.getMessage()));
			return true;
		}
		// Measured from now, because a scheduler that was blocked has an old tick
		if (taken != null && taken.isAfter(this.ticks.after(Collections.max(List.of(tick, this.ticks.now()))))) {
			logger.warn(("%s skips its tick of %s, because another instance has already taken that of %s. "
					+ "Synchronize the clocks of the instances")
				.formatted(method(), tick, taken));
		}
		return taken == null;
	}

	private LockedMethod method() {
		return this.rules.get().method();
	}

	@Override
	public @Nullable String getQualifier() {
		return (this.call instanceof SchedulingAwareRunnable aware) ? aware.getQualifier() : null;
	}

	/** The Actuator shows this as the target of the task. */
	@Override
	public String toString() {
		return this.call.toString();
	}

}
