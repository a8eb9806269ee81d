package org.lockspring.once;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.once.internal.RunPeriods;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** Where the periods of a schedule begin and end. */
class RunPeriodsTests {

	private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

	@ParameterizedTest
	@CsvSource({ "1d, 2026-03-02T00:00:00Z, 2026-03-02T00:00:00Z", "1d, 2026-03-02T23:59:59.999Z, 2026-03-02T00:00:00Z",
			"8s, 2026-03-02T00:00:07.999Z, 2026-03-02T00:00:00Z", "8s, 2026-03-02T00:00:08Z, 2026-03-02T00:00:08Z",
			"0 0 6 * * *, 2026-03-02T05:59:59.999Z, 2026-03-01T06:00:00Z",
			"0 0 6 * * *, 2026-03-02T06:00:00Z, 2026-03-02T06:00:00Z",
			"0 0 6 * * *, 2026-03-03T05:00:00Z, 2026-03-02T06:00:00Z",
			"0 0 6 * * MON, 2026-03-08T23:00:00Z, 2026-03-02T06:00:00Z",
			"*/10 * * * * *, 2026-03-02T06:00:09.999Z, 2026-03-02T06:00:00Z",
			"0 0 0 29 2 *, 2026-03-02T06:00:00Z, 2024-02-29T00:00:00Z",
			"@monthly, 2026-05-31T23:59:00Z, 2026-05-01T00:00:00Z" })
	void periodBeginsWithTheLastTick(String text, Instant time, String period) {
		assertThat(RunPeriods.name(RunPeriods.parse(text, ZoneOffset.UTC).containing(time))).isEqualTo(period);
	}

	@ParameterizedTest
	@CsvSource({ "0 0 6 * * *, 2026-03-28T12:00:00Z, 2026-03-28T06:00+01:00, 2026-03-29T06:00+02:00",
			"0 5 2 * * *, 2026-03-28T12:00:00Z, 2026-03-28T02:05+01:00, 2026-03-29T02:00+01:00",
			"0 5 2 * * *, 2026-03-29T01:00:00Z, 2026-03-29T02:00+01:00, 2026-03-30T02:05+02:00",
			"0 5 2 * * *, 2026-10-25T01:02:00Z, 2026-10-25T02:05+02:00, 2026-10-26T02:05+01:00",
			"0 5 2 * * *, 2026-10-25T01:05:00Z, 2026-10-25T02:05+02:00, 2026-10-26T02:05+01:00",
			"0 0 */2 * * *, 2026-10-25T01:30:00Z, 2026-10-25T02:00+02:00, 2026-10-25T04:00+01:00" })
	void namedHourTicksOnceWhenTheClocksChange(String cron, Instant time, OffsetDateTime begin, OffsetDateTime end) {
		assertThat(RunPeriods.parse(cron, BERLIN).containing(time)).isEqualTo(new RunPeriod(begin, end));
	}

	/** The scheduler computes its ticks in the same way. */
	@ParameterizedTest
	@ValueSource(strings = { "0 0 * * * *", "@hourly", "0 0 0-23 * * SUN", "0 0 */1 * * *" })
	void everyHourIsAPeriodOfItsOwnWhenSummerTimeEnds(String cron) {
		RunPeriods hourly = RunPeriods.parse(cron, BERLIN);
		assertThat(RunPeriods.name(hourly.containing(Instant.parse("2026-10-25T00:30:00Z"))))
			.isEqualTo("2026-10-25T00:00:00Z");
		assertThat(RunPeriods.name(hourly.containing(Instant.parse("2026-10-25T01:30:00Z"))))
			.isEqualTo("2026-10-25T01:00:00Z");
	}

	@Test
	void onlyForeverHasOnePeriod() {
		assertThat(RunPeriods.parse("forever", ZoneOffset.UTC).isPeriodic()).isFalse();
		assertThat(RunPeriods.parse("1d", ZoneOffset.UTC).isPeriodic()).isTrue();
	}

	@Test
	void onlyACronExpressionIsASchedule() {
		assertThat(RunPeriods.parse("@daily", ZoneOffset.UTC).isScheduled()).isTrue();
		assertThat(RunPeriods.parse("1d", ZoneOffset.UTC).isScheduled()).isFalse();
		assertThat(RunPeriods.parse("forever", ZoneOffset.UTC).isScheduled()).isFalse();
	}

	@ParameterizedTest
	@ValueSource(strings = { "always", "0", "-1d", "500ms", "1500ms", "10000d", "-", "* * *", "0 0 0 31 2 *" })
	void otherTextsAreRefused(String text) {
		assertThatIllegalArgumentException().isThrownBy(() -> RunPeriods.parse(text, ZoneOffset.UTC));
	}

}
