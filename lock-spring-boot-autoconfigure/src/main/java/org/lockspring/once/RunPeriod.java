package org.lockspring.once;

import java.time.OffsetDateTime;

/**
 * A period in which work is done once. Both times are in the time zone of the schedule,
 * so {@code begin().toLocalDate()} is the calendar day that the work serves.
 *
 * @param begin the tick with which the period begins, inclusive
 * @param end the next tick, exclusive
 * @since 0.1.0
 * @see CurrentRun
 */
public record RunPeriod(OffsetDateTime begin, OffsetDateTime end) {

}
