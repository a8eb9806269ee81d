package org.lockspring.testing;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledFuture;

import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.concurrent.ConcurrentTaskScheduler;
import org.springframework.scheduling.support.SimpleTriggerContext;

/** Runs only cron tasks, on the test's thread, and has a clock that they advance. */
public final class ManualScheduler extends ConcurrentTaskScheduler {

	public static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

	private final List<Task> tasks = new CopyOnWriteArrayList<>();

	private volatile Instant now;

	public ManualScheduler() {
		this(START);
	}

	public ManualScheduler(Instant now) {
		super(new SimpleAsyncTaskExecutor(), null);
		this.now = now;
	}

	@Override
	public Clock getClock() {
		InstantSource time = () -> this.now;
		return time.withZone(ZoneOffset.UTC);
	}

	@Override
	public ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
		this.tasks.add(new Task(task, trigger));
		return null;
	}

	@Override
	public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Instant start, Duration delay) {
		return null;
	}

	@Override
	public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Duration delay) {
		return null;
	}

	/** Let time pass, as it does for a scheduler whose thread is blocked. */
	public void advanceTo(Instant time) {
		this.now = time.isAfter(this.now) ? time : this.now;
	}

	/** Run the next tick of the latest task with a method's name. */
	public void fire(String method) {
		this.tasks.stream()
			.filter((task) -> task.work.toString().endsWith("." + method))
			.reduce((earlier, later) -> later)
			.orElseThrow()
			.fire();
	}

	private final class Task {

		private final Runnable work;

		private final Trigger trigger;

		private Instant next;

		Task(Runnable work, Trigger trigger) {
			this.work = work;
			this.trigger = trigger;
			this.next = trigger.nextExecution(new SimpleTriggerContext(getClock()));
		}

		void fire() {
			Instant tick = this.next;
			advanceTo(tick);
			try {
				this.work.run();
			}
			finally {
				SimpleTriggerContext context = new SimpleTriggerContext(getClock());
				context.update(tick, tick, tick);
				this.next = this.trigger.nextExecution(context);
			}
		}

	}

}
