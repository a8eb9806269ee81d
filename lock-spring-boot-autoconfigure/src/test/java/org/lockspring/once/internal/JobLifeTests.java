package org.lockspring.once.internal;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.internal.RivalSearch;
import org.lockspring.backend.internal.StoredRun;
import org.lockspring.once.CurrentRun;
import org.lockspring.once.RunPeriod;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** Single events in the life of a job, with the exact times of its runs. */
class JobLifeTests {

	private final VirtualRuns store = new VirtualRuns(Instant.EPOCH);

	private static OnceJob job(String once, String zone) {
		return new OnceJob("job", RunPeriods.parse(once, ZoneId.of(zone)), true, false);
	}

	private static Instant time(String text) {
		return Instant.parse(text + ":00Z");
	}

	private OnceRuns start(String time, OnceJob job) {
		this.store.time = time(time);
		OnceRuns runs = this.store.start();
		runs.declare(job);
		return runs;
	}

	/** Call every half hour, and return the times of the first runs. */
	private List<String> poll(OnceRuns runs, OnceJob job, int count) {
		List<String> commits = new ArrayList<>();
		for (int call = 0; call < 40_000 && commits.size() < count; call++) {
			if (VirtualRuns.call(runs, job, false) != null) {
				commits.add(this.store.time.toString().substring(0, 16));
			}
			this.store.sleep(Duration.ofMinutes(30));
		}
		return commits;
	}

	private List<String> missed() {
		return this.store.settled("job")
			.stream()
			.filter((row) -> row.run().outcome() == Outcome.MISSED)
			.map((row) -> row.run().period())
			.toList();
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|',
			textBlock = """
					0 0 6 1 * *   | UTC        | 2026-01-01T06:00 | 0 0 5 1 * *    | UTC              | 2026-01-20T12:00 | 2026-02-01T05:00
					0 0 5 1 * *   | UTC        | 2026-01-01T05:00 | 0 0 6 1 * *    | UTC              | 2026-01-01T05:30 | 2026-02-01T06:00
					0 0 6 1 * *   | UTC        | 2026-01-01T06:00 | 0 0 6 28 * *   | UTC              | 2026-01-20T12:00 | 2026-02-28T06:00
					0 0 6 28 * *  | UTC        | 2026-01-28T06:00 | 0 0 6 1 * *    | UTC              | 2026-01-29T12:00 | 2026-02-01T06:00
					0 0 6 * * *   | UTC        | 2026-01-05T06:00 | 0 0 22 * * *   | UTC              | 2026-01-05T23:00 | 2026-01-06T22:00
					0 0 22 * * *  | UTC        | 2026-01-05T22:00 | 0 0 6 * * *    | UTC              | 2026-01-05T23:00 | 2026-01-06T06:00
					0 0 6 * * *   | Asia/Tokyo | 2026-01-04T21:00 | 0 0 6 * * *    | America/New_York | 2026-01-05T12:00 | 2026-01-06T11:00
					0 0 23 * * *  | UTC        | 2026-01-05T23:00 | @daily         | Europe/Berlin    | 2026-01-05T23:30 | 2026-01-06T23:00
					@monthly      | Asia/Tokyo | 2025-12-31T15:00 | @monthly       | UTC              | 2026-01-20T12:00 | 2026-02-01T00:00
					0 0 6 * * MON | UTC        | 2026-01-05T06:00 | 0 0 6 * * SAT  | UTC              | 2026-01-10T12:00 | 2026-01-17T06:00
					0 0 6 * * *   | UTC        | 2026-01-20T06:00 | 0 0 6 25 * *   | UTC              | 2026-01-20T12:00 | 2026-01-25T06:00
					0 0 6 * * *   | UTC        | 2026-01-31T06:00 | 0 0 5 1 * *    | UTC              | 2026-01-31T12:00 | 2026-02-01T05:00
					0 0 6 1 * *   | UTC        | 2026-01-01T06:00 | 0 0 5 * * *    | UTC              | 2026-01-20T12:00 | 2026-01-20T12:00
					0 0 6 * * *   | UTC        | 2026-01-05T06:00 | 0 0 6,18 * * * | UTC              | 2026-01-05T12:00 | 2026-01-05T18:00
					1d            | UTC        | 2026-01-05T00:00 | 0 0 20 * * *   | UTC              | 2026-01-05T21:00 | 2026-01-06T20:00
					""")
	void firstRunAfterAChangeOfTheSchedule(String before, String zoneBefore, String lastRun, String after,
			String zoneAfter, String change, String nextRun) {
		OnceJob old = job(before, zoneBefore);
		assertThat(poll(start(lastRun, old), old, 1)).containsExactly(lastRun);
		OnceJob job = job(after, zoneAfter);
		OnceRuns runs = start(change, job);
		MissedPeriods watcher = runs.missedPeriods("job", job, () -> null);
		watcher.check();
		assertThat(poll(runs, job, 1)).containsExactly(nextRun);
		watcher.check();
		assertThat(missed()).isEmpty();
	}

	/** Polling through a year takes seconds. */
	@Test
	@Tag("extended")
	void firstRunAfterAChangeOfAYearlySchedule() {
		firstRunAfterAChangeOfTheSchedule("0 0 6 1 1 *", "UTC", "2026-01-01T06:00", "0 0 6 1 12 *", "UTC",
				"2026-12-20T12:00", "2027-12-01T06:00");
	}

	/** These rows do not tell their zone. */
	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			2026-01-01T06:00 | 2026-02-01T06:00 | 0 0 5 1 * *  | UTC           | 2026-01-20T12:00 | 2026-02-01T05:00
			2025-12-31T23:00 | 2026-01-31T23:00 | @monthly     | UTC           | 2026-01-20T12:00 | 2026-02-01T00:00
			2026-01-01T06:00 | 2026-02-01T06:00 | 0 0 6 28 * * | UTC           | 2026-01-29T12:00 | 2026-02-28T06:00
			2026-10-25T00:05 | 2026-10-25T01:05 | 0 5 2 * * *  | Europe/Berlin | 2026-10-25T00:30 | 2026-10-26T01:30
			2026-10-25T01:05 | 2026-10-26T01:05 | 0 5 2 * * *  | Europe/Berlin | 2026-10-25T12:00 | 2026-10-26T01:30
			2026-03-28T01:05 | 2026-03-30T00:05 | 0 5 2 * * *  | Europe/Berlin | 2026-03-28T12:00 | 2026-03-29T01:00
			""")
	void rowWithoutAZoneCounts(String begin, String end, String once, String zone, String start, String nextRun) {
		this.store.add(new LockRun("jobs:{job}", time(begin).toString(), time(end), Outcome.COMMITTED, "old",
				time(begin), Duration.ZERO));
		OnceJob job = job(once, zone);
		assertThat(poll(start(start, job), job, 1)).containsExactly(nextRun);
	}

	@Test
	void newJobBeginsAtOnceUnlessItWaitsForTheNextTick() {
		OnceJob job = job("0 25 11 * * *", "UTC");
		assertThat(poll(start("2026-01-05T09:00", job), job, 2)).containsExactly("2026-01-05T09:00",
				"2026-01-05T11:30");
		OnceJob waiting = new OnceJob("waiting", job.periods(), true, true);
		assertThat(poll(start("2026-01-05T09:00", waiting), waiting, 2)).containsExactly("2026-01-05T11:30",
				"2026-01-06T11:30");
	}

	@Test
	void optionDoesNotHoldBackAJobThatHasFailedBefore() {
		OnceJob job = job("0 25 11 * * *", "UTC");
		VirtualRuns.call(start("2026-01-05T11:30", job), job, true);
		OnceJob waiting = new OnceJob("job", job.periods(), true, true);
		assertThat(poll(start("2026-01-05T12:00", waiting), waiting, 1)).containsExactly("2026-01-05T12:00");
	}

	@Test
	void dailyJobRunsOnEachCalendarDayWhenTheClocksChange() {
		OnceJob job = job("0 5 2 * * *", "Europe/Berlin");
		assertThat(poll(start("2026-03-28T01:30", job), job, 3)).containsExactly("2026-03-28T01:30", "2026-03-29T01:00",
				"2026-03-30T00:30");
		assertThat(poll(start("2026-10-24T00:30", job), job, 3)).containsExactly("2026-10-24T00:30", "2026-10-25T00:30",
				"2026-10-26T01:30");
	}

	@Test
	void pollBeforeTheTickNeitherRunsNorWaits() {
		OnceJob job = job("@monthly", "UTC");
		OnceRuns runs = start("2026-05-31T23:58", job);
		assertThat(VirtualRuns.call(runs, job, false).begin()).hasToString("2026-05-01T00:00Z");
		this.store.time = Instant.parse("2026-05-31T23:59:00.005Z");
		assertThat(VirtualRuns.call(runs, job, false)).isNull();
		assertThat(this.store.time).isEqualTo("2026-05-31T23:59:00.005Z");
		this.store.time = Instant.parse("2026-05-31T23:59:59.900Z");
		assertThat(VirtualRuns.call(runs, job, false).begin()).hasToString("2026-06-01T00:00Z");
		assertThat(this.store.time).isEqualTo("2026-06-01T00:00:00Z");
	}

	@Test
	void singleEarlyCallServesTheTickThatItIsMeantFor() {
		OnceJob job = job("@monthly", "UTC");
		OnceRuns runs = start("2026-05-31T23:59", job);
		assertThat(VirtualRuns.call(runs, job, false).begin()).hasToString("2026-06-01T00:00Z");
		assertThat(this.store.time).isEqualTo("2026-06-01T00:00:00Z");
		assertThatIllegalStateException().isThrownBy(CurrentRun::period);
	}

	@Test
	void requestsToABusyEndpointDoNotWaitButAllCallsOfAnEarlySchedulerDo() {
		OnceJob job = new OnceJob("bonus:{}", RunPeriods.parse("1d", ZoneOffset.UTC), true, false);
		RunPeriod day = job.periods().containing(time("2026-05-31T12:00"));
		EarlyCalls endpoint = new EarlyCalls();
		for (Instant now = time("2026-05-31T23:58"); now.isBefore(time("2026-06-01T00:00")); now = now.plusSeconds(1)) {
			assertThat(endpoint.waitTime(job, day, now)).isZero();
		}
		EarlyCalls scheduler = new EarlyCalls();
		assertThat(scheduler.waitTime(job, day, time("2026-05-31T00:00"))).isZero();
		for (int tenant = 0; tenant < 3; tenant++) {
			assertThat(scheduler.waitTime(job, day, Instant.parse("2026-05-31T23:59:30Z"))).hasSeconds(30);
		}
	}

	@Test
	void runOfAnotherMethodWithTheSameKeyIsNoRunOfAnOldSchedule() {
		OnceJob daily = job("0 0 6 * * *", "UTC");
		OnceJob monthly = job("0 0 7 1 * *", "UTC");
		OnceRuns runs = start("2026-02-01T06:00", daily);
		runs.declare(monthly);
		assertThat(VirtualRuns.call(runs, daily, false)).isNotNull();
		this.store.time = time("2026-02-01T07:00");
		assertThat(VirtualRuns.call(runs, monthly, false)).isNotNull();
	}

	@Test
	void periodIsNotMissedWhileItsRunInStepsMayBeGoingOn() {
		OnceJob job = job("@daily", "UTC");
		OnceRuns runs = start("2026-01-05T09:00", job);
		AtomicReference<String> holder = new AtomicReference<>();
		MissedPeriods watcher = runs.missedPeriods("job", job, holder::get);
		VirtualRuns.call(runs, job, false);
		watcher.check();
		holder.set("slow");
		for (String time : List.of("2026-01-07T00:00", "2026-01-07T09:00")) {
			this.store.time = time(time);
			assertThat(watcher.check()).isEqualTo(Duration.ofMinutes(1));
		}
		assertThat(missed()).isEmpty();

		// The slow run has crashed, and the next one outlasts its period too
		holder.set("next");
		this.store.time = time("2026-01-08T00:00");
		watcher.check();
		assertThat(missed()).containsExactly("2026-01-06T00:00:00Z");
		holder.set(null);
		assertThat(watcher.check()).isEqualTo(Duration.ofDays(1));
		assertThat(missed()).containsExactly("2026-01-06T00:00:00Z", "2026-01-07T00:00:00Z");
	}

	@Test
	void runIsOverdueFromItsTickUntilAnyInstanceHasFinishedIt() {
		OnceJob job = job("@monthly", "UTC");
		OnceRuns runs = start("2026-01-05T09:00", job);
		OverdueRun here = runs.overdueRun("job", job);
		OverdueRun there = this.store.start().overdueRun("job", job);
		here.check();
		this.store.sleep(Duration.ofHours(1));
		assertThat(here.time()).as("of a new job").isEqualTo(Duration.ofHours(1));
		VirtualRuns.call(runs, job, false);
		assertThat(here.time()).isZero();
		assertThat(here.check()).isEqualTo(Duration.between(this.store.time, time("2026-02-01T00:00")));

		this.store.time = time("2026-02-03T00:00");
		VirtualRuns.call(runs, job, true);
		assertThat(there.check()).isEqualTo(Duration.ofMinutes(1));
		assertThat(there.time()).as("after a failure").isEqualTo(Duration.ofDays(2));
		VirtualRuns.call(runs, job, false);
		there.check();
		assertThat(there.time()).isZero();
	}

	@Test
	void jobThatWaitsForItsFirstTickIsNotOverdue() {
		OnceJob job = new OnceJob("job", job("@monthly", "UTC").periods(), true, true);
		OverdueRun run = start("2026-01-05T09:00", job).overdueRun("job", job);
		this.store.time = time("2026-01-20T00:00");
		run.check();
		assertThat(run.time()).isZero();
		this.store.time = time("2026-02-01T06:00");
		run.check();
		assertThat(run.time()).isEqualTo(Duration.ofHours(6));
	}

	@Test
	void firstPeriodIsMissedOnlyIfTheJobWasTriedInIt() {
		OnceJob job = job("@daily", "UTC");
		OnceRuns runs = start("2026-01-05T09:00", job);
		MissedPeriods watcher = runs.missedPeriods("job", job, () -> null);
		watcher.check();
		this.store.time = time("2026-01-06T00:00");
		runs.missedPeriods("job", job, () -> null).check();
		assertThat(missed()).isEmpty();
		this.store.time = time("2026-01-05T10:00");
		VirtualRuns.call(runs, job, true);
		this.store.time = time("2026-01-06T00:00");
		VirtualRuns.call(runs, job, false);
		watcher.check();
		assertThat(missed()).containsExactly("2026-01-05T00:00:00Z");
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void instancesThatShareTheRecordsOfAnOutageLogItOnce(CapturedOutput output) {
		OnceJob job = job("@daily", "UTC");
		VirtualRuns shared = new VirtualRuns(time("2026-01-05T09:00")) {

			private boolean joined;

			@Override
			public LockRun add(StoredRun stored, RivalSearch rival) {
				LockRun other = super.add(stored, rival);
				if (stored.run().outcome() == Outcome.MISSED && !this.joined) {
					this.joined = true;
					start().missedPeriods("job", job, () -> null).check();
				}
				return other;
			}

		};
		VirtualRuns.call(shared.start(), job, false);
		shared.time = time("2026-01-09T09:00");
		shared.start().missedPeriods("job", job, () -> null).check();
		assertThat(shared.settled("job")).hasSize(4);
		assertThat(output).containsOnlyOnce("The scheduled work");
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void longOutageIsRecordedWithinBoundsAndWithOneWarning(CapturedOutput output) {
		OnceJob job = job("0 * * * * *", "UTC");
		VirtualRuns.call(start("2026-01-05T09:00", job), job, false);
		start("2026-02-05T09:00", job).missedPeriods("job", job, () -> null).check();
		start("2026-02-05T09:00", job).missedPeriods("job", job, () -> null).check();
		assertThat(missed()).hasSize(1000).endsWith("2026-02-05T08:59:00Z");
		assertThat(output).containsOnlyOnce("The scheduled work").contains("1000 periods");
	}

}
