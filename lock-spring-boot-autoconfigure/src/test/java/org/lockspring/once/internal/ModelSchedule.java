package org.lockspring.once.internal;

import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Random;

/**
 * A schedule with one tick in each hour, day, week or month. It numbers these units, and
 * computes its ticks without the code under test.
 */
record ModelSchedule(ChronoUnit unit, int day, LocalTime time, ZoneId zone) {

	/** The clocks of Santiago change at midnight, and of Lord Howe by half an hour. */
	private static final List<String> ZONES = List.of("UTC", "Europe/Berlin", "America/Los_Angeles", "Asia/Tokyo",
			"America/Santiago", "Pacific/Auckland", "America/Nuuk", "Asia/Kolkata", "Australia/Lord_Howe");

	private static final LocalDate MONDAY = LocalDate.of(1970, 1, 5);

	/**
	 * Return a schedule that often ticks when the clocks change.
	 * @param second differs between the schedules of a run: ticks at the same instant are
	 * one period, even if their zones disagree about the day
	 */
	static ModelSchedule random(Random random, ChronoUnit unit, int second) {
		int hour = random.nextBoolean() ? random.nextInt(24) : List.of(0, 1, 2, 2, 23).get(random.nextInt(5));
		ZoneId zone = ZoneId.of(ZONES.get(random.nextInt(ZONES.size() - ((unit == ChronoUnit.HOURS) ? 2 : 0))));
		return new ModelSchedule(unit, 1 + random.nextInt((unit == ChronoUnit.WEEKS) ? 7 : 28),
				LocalTime.of(hour, random.nextInt(60), second), zone);
	}

	String cron() {
		return this.time.getSecond() + " " + this.time.getMinute() + " " + switch (this.unit) {
			case HOURS -> "* * * *";
			case DAYS -> this.time.getHour() + " * * *";
			case WEEKS -> this.time.getHour() + " * * " + this.day;
			default -> this.time.getHour() + " " + this.day + " * *";
		};
	}

	RunPeriods periods() {
		return RunPeriods.parse(cron(), this.zone);
	}

	/** Return the number of the unit in which a time lies. */
	long number(OffsetDateTime time) {
		return switch (this.unit) {
			case HOURS -> time.toEpochSecond() / 3600;
			case DAYS -> time.toLocalDate().toEpochDay();
			case WEEKS -> ChronoUnit.WEEKS.between(MONDAY, time.toLocalDate());
			default -> time.getYear() * 12L + time.getMonthValue() - 1;
		};
	}

	Instant tick(long number) {
		if (this.unit == ChronoUnit.HOURS) {
			return Instant.ofEpochSecond(number * 3600 + this.time.toSecondOfDay() % 3600);
		}
		LocalDateTime local = (switch (this.unit) {
			case DAYS -> LocalDate.ofEpochDay(number);
			case WEEKS -> MONDAY.plusWeeks(number).plusDays(this.day - 1);
			default -> LocalDate.of(0, 1, this.day).plusMonths(number);
		}).atTime(this.time);
		return this.zone.getRules().getValidOffsets(local).isEmpty()
				? this.zone.getRules().getTransition(local).getInstant() : local.atZone(this.zone).toInstant();
	}

	/** Return the number of the last tick at or before a time. */
	long current(Instant time) {
		long number = number(time.atZone(this.zone).toOffsetDateTime());
		while (tick(number).isAfter(time)) {
			number--;
		}
		return number;
	}

}
