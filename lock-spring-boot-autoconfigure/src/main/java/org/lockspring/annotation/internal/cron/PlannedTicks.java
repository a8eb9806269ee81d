package org.lockspring.annotation.internal.cron;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.TriggerContext;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.scheduling.support.SimpleTriggerContext;

/**
 * The trigger of a cron task, which remembers the instants that it has given to the
 * scheduler. There can be several, because a scheduler with a thread for each run asks
 * for the next one before the task has started.
 */
final class PlannedTicks extends CronTrigger {

	/** A scheduler may round its delay down. */
	private static final Duration ROUNDING = Duration.ofMillis(10);

	/** The ticks of runs that a scheduler has dropped are never removed otherwise. */
	private static final int MAX_PLANNED = 100;

	private final Trigger trigger;

	/** Each tick that has not run, with the {@link System#nanoTime} of its run. */
	private final NavigableMap<Instant, Long> planned = new TreeMap<>();

	private volatile Clock clock = Clock.systemUTC();

	PlannedTicks(CronTask task) {
		super(task.getExpression());
		this.trigger = task.getTrigger();
	}

	@Override
	public synchronized @Nullable Instant nextExecution(TriggerContext context) {
		Instant tick = this.trigger.nextExecution(context);
		this.clock = context.getClock();
		if (tick != null) {
			this.planned.put(tick, System.nanoTime() + TimeUnit.NANOSECONDS.convert(Duration.between(now(), tick)));
		}
		if (this.planned.size() > MAX_PLANNED) {
			this.planned.pollFirstEntry();
		}
		return tick;
	}

	/**
	 * Remove the latest tick that is due. Either clock proves that: most schedulers wait
	 * for a delay, whatever happens to their wall clock meanwhile.
	 * @return {@code null} if none is due, because somebody runs the task by hand
	 */
	synchronized @Nullable Instant pollDue() {
		Instant now = now().plus(ROUNDING);
		long elapsed = System.nanoTime() + ROUNDING.toNanos();
		Instant due = this.planned.descendingMap()
			.entrySet()
			.stream()
			.filter((tick) -> !tick.getKey().isAfter(now) || elapsed - tick.getValue() >= 0)
			.map(Map.Entry::getKey)
			.findFirst()
			.orElse(null);
		if (due != null) {
			this.planned.remove(due);
		}
		return due;
	}

	/** Return the time on the scheduler's clock. */
	Instant now() {
		return this.clock.instant();
	}

	/** Return the first tick after a time, or that time if the schedule has ended. */
	Instant after(Instant time) {
		return Objects.requireNonNullElse(this.trigger.nextExecution(new SimpleTriggerContext(time, time, time)), time);
	}

}
