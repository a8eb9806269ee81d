package org.lockspring.once.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import java.util.stream.LongStream;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.internal.RivalSearch;
import org.lockspring.backend.internal.StoredRun;
import org.lockspring.testing.Repetitions;
import org.slf4j.LoggerFactory;

import org.springframework.scheduling.support.CronExpression;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Each period ends with exactly one commit or one MISSED record, whatever happens to the
 * application. {@code -Dtest.calendar-seeds=1000} runs more lives.
 */
@Tag("extended")
class CalendarModelTests {

	private static final int SEEDS = Repetitions.count("test.calendar-seeds", 8, 40);

	private static final Logger logger = (Logger) LoggerFactory.getLogger(MissedRuns.class);

	@BeforeAll
	static void hideMissedRuns() {
		logger.setLevel(Level.ERROR);
	}

	@AfterAll
	static void showMissedRuns() {
		logger.setLevel(null);
	}

	@Test
	void everyPeriodEndsWithOneCommitOrOneMissedRecord() {
		assertNoViolation(0, 5);
	}

	@Test
	@Tag("slow")
	void moreLivesHaveNoViolationEither() {
		assertNoViolation(5, SEEDS);
	}

	private static void assertNoViolation(long first, long end) {
		long offset = Repetitions.seed(0) * SEEDS;
		for (long seed = offset + first; seed < offset + end; seed++) {
			assertThat(new CalendarModel(seed, VirtualRuns::new, ModelSchedule::periods).run()).as("seed " + seed)
				.isEmpty();
		}
	}

	private static String firstViolation(Function<Instant, VirtualRuns> store,
			Function<ModelSchedule, RunPeriods> parser) {
		return LongStream.range(0, SEEDS)
			.boxed()
			.flatMap((seed) -> new CalendarModel(seed, store, parser).run().stream())
			.findFirst()
			.orElse("none");
	}

	@Test
	@Tag("slow")
	void modelFindsThatOnlyThePrimaryKeyIsCompared() {
		assertThat(firstViolation((time) -> new VirtualRuns(time) {

			@Override
			public List<StoredRun> latestPeriods(String name, Instant before, int limit) {
				return List.of();
			}

		}, ModelSchedule::periods)).contains("served twice");
	}

	@Test
	@Tag("slow")
	void modelFindsThatTheZoneOfARunIsForgotten() {
		assertThat(firstViolation((time) -> new VirtualRuns(time) {

			@Override
			public List<StoredRun> latestPeriods(String name, Instant before, int limit) {
				return super.latestPeriods(name, before, limit).stream()
					.map((stored) -> new StoredRun(stored.run(), null))
					.toList();
			}

		}, ModelSchedule::periods)).containsAnyOf("served twice", "is lost", "has ended with");
	}

	@Test
	@Tag("slow")
	void modelFindsThatRowsWithoutAZoneAreIgnored() {
		assertThat(firstViolation((time) -> new VirtualRuns(time) {

			@Override
			public List<StoredRun> latestPeriods(String name, Instant before, int limit) {
				return super.latestPeriods(name, before, limit).stream().filter((run) -> run.offset() != null).toList();
			}

		}, ModelSchedule::periods)).contains("served twice");
	}

	@Test
	@Tag("slow")
	void modelFindsTicksThatComeTwiceOrNever() {
		assertThat(firstViolation(VirtualRuns::new, (schedule) -> {
			CronExpression cron = CronExpression.parse(schedule.cron());
			return new RunPeriods(schedule.zone(), (time) -> cron.next(time.atZone(schedule.zone())).toOffsetDateTime(),
					true);
		})).containsAnyOf("served twice", "is lost", "has ended with", "outside of it");
	}

	@Test
	@Tag("slow")
	void modelFindsThatAnEarlyCallDoesNotWait() {
		assertThat(firstViolation((time) -> new VirtualRuns(time) {

			@Override
			void sleep(Duration duration) {
			}

		}, ModelSchedule::periods)).contains("is lost");
	}

	@Test
	@Tag("slow")
	void modelFindsWorkBeforeItsTick() {
		assertThat(firstViolation((time) -> new VirtualRuns(time) {

			@Override
			public Instant now() {
				return this.time.plusSeconds(60);
			}

		}, ModelSchedule::periods)).contains("outside of it");
	}

	@Test
	@Tag("slow")
	void modelFindsThatAMissedPeriodIsNotRecorded() {
		assertThat(firstViolation((time) -> new VirtualRuns(time) {

			@Override
			public LockRun add(StoredRun stored, RivalSearch rival) {
				boolean old = stored.run().outcome() == Outcome.MISSED
						&& Duration.between(stored.end(), this.time).toDays() > 5;
				return old ? null : super.add(stored, rival);
			}

		}, ModelSchedule::periods)).contains("has ended with []");
	}

	@Test
	@Tag("slow")
	void modelFindsThatTheFirstStartIsForgotten() {
		assertThat(firstViolation((time) -> new VirtualRuns(time) {

			@Override
			public LockRun add(LockRun run) {
				return run.key().startsWith("jobs:job:") ? null : super.add(run);
			}

		}, ModelSchedule::periods)).containsAnyOf("is lost", "has ended with []");
	}

}
