package org.lockspring.once.internal;

import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.zone.ZoneOffsetTransition;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;

import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.Assert;

/**
 * The ticks of a cron expression in a time zone. An expression that names hours follows
 * the wall clock: it ticks once in an hour that comes twice, and at the end of an hour
 * that is skipped. Spring would tick twice on the one day, and not at all on the other.
 * An expression for every hour follows the elapsed time.
 */
final class CronTicks implements Ticks {

	private final CronExpression cron;

	private final ZoneId zone;

	private final boolean everyHour;

	/**
	 * Parse an expression.
	 * @throws IllegalArgumentException if it is invalid, or never matches
	 */
	CronTicks(String expression, ZoneId zone) {
		this.cron = CronExpression.parse(expression);
		this.zone = zone;
		LocalDateTime first = this.cron.next(LocalDate.EPOCH.atStartOfDay());
		Assert.notNull(first, "The cron expression never matches");
		this.everyHour = IntStream.range(0, 24)
			.mapToObj((hour) -> first.toLocalDate().atTime(hour, 0))
			.allMatch(this::ticksInHour);
	}

	private boolean ticksInHour(LocalDateTime hour) {
		LocalDateTime tick = this.cron.next(hour.minusNanos(1));
		return tick != null && tick.isBefore(hour.plusHours(1));
	}

	@Override
	public @Nullable OffsetDateTime after(Instant time) {
		if (this.everyHour) {
			ZonedDateTime tick = this.cron.next(time.atZone(this.zone));
			return (tick != null) ? tick.toOffsetDateTime() : null;
		}
		LocalDateTime local = this.cron.next(LocalDateTime.ofInstant(time, this.zone));
		while (local != null && !resolve(local).toInstant().isAfter(time)) {
			local = this.cron.next(local);
		}
		return (local != null) ? resolve(local) : null;
	}

	/** A skipped time keeps the earlier offset, and with it its calendar day. */
	private OffsetDateTime resolve(LocalDateTime local) {
		ZoneOffsetTransition change = this.zone.getRules().getTransition(local);
		return (change != null && change.isGap()) ? change.getDateTimeBefore().atOffset(change.getOffsetBefore())
				: local.atZone(this.zone).toOffsetDateTime();
	}

}
