package org.lockspring.once.internal;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.internal.StoredRun;
import org.lockspring.once.RunPeriod;

import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.util.Assert;

/**
 * The periods in each of which work is done once. Each period begins with a tick.
 * <p>
 * A cron expression that names hours follows the wall clock: when the clocks change, a
 * time that comes twice ticks once, and a time that is skipped ticks as soon as it has
 * passed. An expression for every hour follows the elapsed time.
 *
 * @since 0.1.0
 */
public final class RunPeriods {

	/**
	 * The text for a single period without an end.
	 */
	public static final String FOREVER = "forever";

	/** Some expressions match only on the 29th of February. */
	private static final Duration MAX_PERIOD = Duration.ofDays(366 * 9);

	private final ZoneId zone;

	/** The ticks; {@code null} if there is only one period. */
	private final @Nullable Ticks ticks;

	private final boolean scheduled;

	public RunPeriods(ZoneId zone, @Nullable Ticks ticks, boolean scheduled) {
		this.zone = zone;
		this.ticks = ticks;
		this.scheduled = scheduled;
	}

	/**
	 * Parse a text.
	 * @param text {@code forever}, a duration in whole seconds such as {@code 1d}, or a
	 * cron expression of Spring. Periods of a duration count from 1970 in UTC, so
	 * {@code 1d} begins at midnight UTC
	 * @param zone the time zone of a cron expression
	 * @return the periods
	 * @throws IllegalArgumentException if the text is none of this
	 */
	public static RunPeriods parse(String text, ZoneId zone) {
		if (text.equals(FOREVER)) {
			return new RunPeriods(zone, null, false);
		}
		if (text.contains(" ") || text.startsWith("@")) {
			return new RunPeriods(zone, new CronTicks(text, zone), true);
		}
		Duration length = DurationFormatterUtils.detectAndParse(text, DurationFormat.Unit.MILLIS);
		long seconds = length.toSeconds();
		Assert.isTrue(seconds > 0 && length.equals(Duration.ofSeconds(seconds)) && length.compareTo(MAX_PERIOD) < 0,
				"The period is not a number of seconds, or longer than nine years");
		return new RunPeriods(ZoneOffset.UTC,
				(time) -> Instant.ofEpochSecond((Math.floorDiv(time.getEpochSecond(), seconds) + 1) * seconds)
					.atOffset(ZoneOffset.UTC),
				false);
	}

	/**
	 * Return whether a schedule determines the periods, so that a period without a run is
	 * a missed one.
	 * @return whether the text was a cron expression
	 */
	public boolean isScheduled() {
		return this.scheduled;
	}

	/**
	 * Return whether there is more than one period.
	 * @return whether the text was not {@code forever}
	 */
	public boolean isPeriodic() {
		return this.ticks != null;
	}

	public ZoneId zone() {
		return this.zone;
	}

	/** Return the period that contains a time. There must be more than one period. */
	public RunPeriod containing(Instant time) {
		Ticks schedule = Objects.requireNonNull(this.ticks);
		// A cron expression can only look ahead, so look from an ever earlier time
		OffsetDateTime next = schedule.after(time);
		OffsetDateTime second = (next != null) ? schedule.after(next.toInstant()) : null;
		OffsetDateTime begin = null;
		for (Duration back = (next != null && second != null) ? Duration.between(next, second)
				: Duration.ofSeconds(1); begin == null
						&& back.dividedBy(2).compareTo(MAX_PERIOD) < 0; back = back.multipliedBy(2)) {
			OffsetDateTime tick = schedule.after(time.minus(back));
			while (tick != null && !tick.toInstant().isAfter(time)) {
				begin = tick;
				tick = schedule.after(tick.toInstant());
			}
		}
		return new RunPeriod(Objects.requireNonNullElse(begin, Instant.EPOCH.atOffset(ZoneOffset.UTC)),
				Objects.requireNonNullElse(next, time.plus(MAX_PERIOD).atOffset(ZoneOffset.UTC)));
	}

	public RunPeriod before(RunPeriod period) {
		return containing(period.begin().toInstant().minusSeconds(1));
	}

	public RunPeriod after(RunPeriod period) {
		return containing(period.end().toInstant());
	}

	/** Return whether the period of a run is one of these. */
	public boolean hasPeriodOf(StoredRun run) {
		RunPeriod period = containing(run.begin());
		return period.begin().toInstant().equals(run.begin()) && period.end().toInstant().equals(run.end());
	}

	/** Return a period's part of the primary key. */
	public static String name(RunPeriod period) {
		return period.begin().toInstant().toString();
	}

	static Duration length(RunPeriod period) {
		return Duration.between(period.begin(), period.end());
	}

	/** Return a run in a period that has not ended. */
	static StoredRun run(RunPeriod period, String lock, Outcome outcome, String instance, Instant start) {
		return new StoredRun(
				new LockRun(lock, name(period), period.end().toInstant(), outcome, instance, start, Duration.ZERO),
				period.begin().getOffset());
	}

}
