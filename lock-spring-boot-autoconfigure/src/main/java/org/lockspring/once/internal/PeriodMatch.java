package org.lockspring.once.internal;

import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoField;
import java.util.List;
import java.util.function.ToLongFunction;

import org.lockspring.backend.internal.StoredRun;
import org.lockspring.once.RunPeriod;

/**
 * Decides which period of the present schedule a stored run counts for. The run may stem
 * from another schedule, before a change or on an instance with other settings. It counts
 * for exactly one period, so that no work is done twice and none is lost:
 * <ol>
 * <li>for the one that begins in the same calendar year, quarter, month, week, day or
 * hour, as far as both schedules are that sparse;</li>
 * <li>otherwise, for the one with which it overlaps most.</li>
 * </ol>
 */
final class PeriodMatch {

	/** A day on which the clocks change is shorter. */
	private static final Duration SHORTEST_DAY = Duration.ofHours(22);

	/** The offsets of two zones differ by this at most. */
	private static final Duration MAX_ZONE_SHIFT = Duration.ofHours(26);

	/** The largest first. Each is used for periods that are about as long, or longer. */
	private static final List<Unit> UNITS = List.of(new Unit(Duration.ofDays(357), LocalDateTime::getYear),
			new Unit(Duration.ofDays(83), (time) -> time.getLong(ChronoField.PROLEPTIC_MONTH) / 3),
			new Unit(Duration.ofDays(26), (time) -> time.getLong(ChronoField.PROLEPTIC_MONTH)),
			new Unit(SHORTEST_DAY.plusDays(6), (time) -> time.toLocalDate().with(DayOfWeek.MONDAY).toEpochDay()),
			new Unit(SHORTEST_DAY, (time) -> time.toLocalDate().toEpochDay()),
			new Unit(Duration.ofHours(1), (time) -> time.toLocalDate().toEpochDay() * 24 + time.getHour()));

	private PeriodMatch() {
	}

	/** Return the period for a run that has one itself. */
	static RunPeriod of(StoredRun stored, RunPeriods periods) {
		Instant begin = stored.begin();
		RunPeriod around = periods.containing(begin);
		if (around.begin().toInstant().equals(begin)) {
			return around;
		}
		Duration span = min(Duration.between(begin, stored.end()), RunPeriods.length(around));
		ZoneOffset offset = stored.offset();
		if (offset == null) {
			// Without the run's zone, its calendar day is uncertain
			Duration near = min(span.dividedBy(4), MAX_ZONE_SHIFT);
			RunPeriod close = periods.containing(begin.plus(near));
			if (!close.begin().toInstant().isBefore(begin.minus(near))) {
				return close;
			}
		}
		// After a change of the zone, the same day has other instants
		ZonedDateTime local = (offset != null && span.compareTo(SHORTEST_DAY) >= 0)
				? ZonedDateTime.ofLocal(LocalDateTime.ofInstant(begin, offset), periods.zone(), offset)
				: begin.atZone(periods.zone());
		RunPeriod earlier = periods.containing(local.toInstant());
		Unit unit = UNITS.stream().filter((each) -> span.compareTo(each.shortest()) >= 0).findFirst().orElse(null);
		if (unit != null && unit.joins(local, earlier.begin()) != unit.joins(local, earlier.end())) {
			return unit.joins(local, earlier.begin()) ? earlier : periods.after(earlier);
		}
		return periods.containing(local.toInstant().plus(span.dividedBy(2)));
	}

	private static Duration min(Duration first, Duration second) {
		return (first.compareTo(second) < 0) ? first : second;
	}

	/** A unit of the calendar, with the number that its times have in common. */
	private record Unit(Duration shortest, ToLongFunction<LocalDateTime> number) {

		boolean joins(ZonedDateTime time, OffsetDateTime tick) {
			return this.number.applyAsLong(time.toLocalDateTime()) == this.number.applyAsLong(tick.toLocalDateTime());
		}

	}

}
