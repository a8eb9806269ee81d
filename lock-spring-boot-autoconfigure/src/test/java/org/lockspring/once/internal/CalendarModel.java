package org.lockspring.once.internal;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.internal.StoredRun;
import org.lockspring.once.RunPeriod;

/**
 * The life of an application with one job on a virtual calendar: deployments that change
 * the schedule and the zone one instance at a time, outages, failures, skewed clocks, and
 * instances that poll or call only at their ticks. It begins as a new job, or with the
 * rows without a zone.
 */
final class CalendarModel {

	private static final String KEY = "job";

	private final Random random;

	private final VirtualRuns store;

	private final Function<ModelSchedule, RunPeriods> parser;

	private final ChronoUnit unit;

	private final Duration period;

	private final boolean fromNextTick;

	private final boolean repeatFailed;

	private final PriorityQueue<Event> events = new PriorityQueue<>(
			Comparator.comparing(Event::time).thenComparingLong(Event::order));

	private final List<Instance> instances = new ArrayList<>();

	private final List<String> violations = new ArrayList<>();

	/** The units whose work has begun for good. */
	private final Set<Long> served = new HashSet<>();

	/** The units of the rows that have no offset. */
	private final Map<String, Long> released = new HashMap<>();

	private ModelSchedule schedule;

	/** The first unit that must end with a row. */
	private long first;

	private long order;

	private int deployments;

	CalendarModel(long seed, Function<Instant, VirtualRuns> store, Function<ModelSchedule, RunPeriods> parser) {
		this.random = new Random(new SplittableRandom(seed).nextLong());
		this.unit = List.of(ChronoUnit.DAYS, ChronoUnit.MONTHS, ChronoUnit.DAYS, ChronoUnit.WEEKS, ChronoUnit.HOURS)
			.get((int) (seed % 5));
		this.period = this.unit.getDuration();
		this.store = store
			.apply(Instant.parse((this.unit == ChronoUnit.HOURS) ? "2026-10-10T00:00:00Z" : "2026-01-01T00:00:00Z")
				.plus(periods(30)));
		this.parser = parser;
		this.fromNextTick = this.random.nextBoolean();
		this.repeatFailed = this.random.nextInt(4) > 0;
		this.schedule = ModelSchedule.random(this.random, this.unit, 0);
	}

	/** Return a random time, up to a number of periods. */
	private Duration periods(double most) {
		return Duration.ofMillis((long) (this.random.nextDouble() * most * this.period.toMillis()));
	}

	/** Run for two to five years, or for a month of hours, and return what went wrong. */
	List<String> run() {
		int count = (this.unit == ChronoUnit.MONTHS) ? 60 : (this.unit == ChronoUnit.WEEKS) ? 200 : 750;
		Instant end = this.store.time.plus(this.period.multipliedBy(count));
		this.first = this.schedule.current(this.store.time) + 1;
		boolean upgraded = this.random.nextInt(3) == 0;
		if (upgraded) {
			writeRowsOfRelease();
		}
		for (int i = 0; i < 2; i++) {
			this.instances.add(new Instance(this.schedule));
		}
		this.instances.forEach(Instance::start);
		if (!upgraded && this.fromNextTick && this.random.nextBoolean()) {
			// The outage covers the first tick, and ends in its period
			Instant tick = this.schedule.tick(this.first);
			this.instances.forEach((instance) -> instance.replace(tick.plusSeconds(60)));
		}
		after(this.period.multipliedBy(3).plus(periods(3)), this::disturb);
		while (this.violations.isEmpty() && this.events.element().time().isBefore(end)) {
			Event event = this.events.remove();
			this.store.time = Collections.max(List.of(this.store.time, event.time()));
			event.action().run();
		}
		if (this.violations.isEmpty()) {
			new Instance(this.schedule).start();
			checkRows();
		}
		return this.violations;
	}

	/** The release b94f3d8 wrote the ticks in UTC, without an offset. */
	private void writeRowsOfRelease() {
		this.first -= 3;
		for (long number = this.first; number < this.first + 3; number++) {
			Instant tick = this.schedule.tick(number);
			this.store.add(new LockRun("jobs:{job}", tick.toString(), this.schedule.tick(number + 1), Outcome.COMMITTED,
					"old", tick, Duration.ZERO));
			this.released.put(tick.toString(), number);
			this.served.add(number);
		}
		// The same deployment may move the job within its unit
		if (this.random.nextBoolean() && this.schedule.time().getHour() % 23 > 0) {
			this.schedule = new ModelSchedule(this.unit, this.schedule.day(),
					this.schedule.time().plusHours(this.random.nextBoolean() ? 1 : -1).withSecond(59),
					this.schedule.zone());
		}
	}

	private void disturb() {
		if (this.random.nextInt(3) == 0) {
			Instant end = this.store.time.plus(periods(this.random.nextBoolean() ? 1 : 14));
			List.copyOf(this.instances).forEach((instance) -> instance.replace(end));
		}
		else {
			this.schedule = ModelSchedule.random(this.random, this.unit, 1 + this.deployments++ % 58);
			this.instances.get(0).replace(this.store.time);
			after(periods(this.random.nextBoolean() ? 0.01 : 3), () -> this.instances.get(1).replace(this.store.time));
		}
		after(this.period.multipliedBy(4).plus(periods((this.unit == ChronoUnit.MONTHS) ? 8 : 120)), this::disturb);
	}

	private void after(Duration delay, Runnable action) {
		at(this.store.time.plus(delay), action);
	}

	private void at(Instant time, Runnable action) {
		this.events.add(new Event(time, this.order++, action));
	}

	private long unitOf(StoredRun row) {
		Long old = this.released.get(row.run().period());
		return (old != null) ? old : this.schedule.number(row.begin().atOffset(row.offset()));
	}

	/** Each period has ended with exactly one run or one MISSED record. */
	private void checkRows() {
		Map<Long, List<StoredRun>> rows = this.store.settled(KEY).stream().collect(Collectors.groupingBy(this::unitOf));
		for (long number = this.first; number < this.schedule.current(this.store.time); number++) {
			List<StoredRun> found = rows.getOrDefault(number, List.of());
			if (found.size() != 1 || (found.get(0).run().outcome() == Outcome.MISSED) == this.served.contains(number)) {
				violation("the period of " + this.schedule.tick(number) + " has ended with " + found);
			}
		}
	}

	private void violation(String text) {
		this.violations
			.add("%s, '%s' in %s: %s".formatted(this.store.time, this.schedule.cron(), this.schedule.zone(), text));
	}

	private record Event(Instant time, long order, Runnable action) {
	}

	/** One process, from its start to its end. */
	private final class Instance {

		private final ModelSchedule own;

		private final OnceJob job;

		/** By how much the clock is ahead of the database's. */
		private final Duration skew = Duration.ofMillis(CalendarModel.this.random.nextInt(100_000) - 50_000);

		private final boolean polls = CalendarModel.this.random.nextBoolean();

		private OnceRuns runs;

		private boolean stopped;

		Instance(ModelSchedule own) {
			this.own = own;
			this.job = new OnceJob(KEY, CalendarModel.this.parser.apply(own), CalendarModel.this.repeatFailed,
					CalendarModel.this.fromNextTick);
		}

		void start() {
			this.runs = CalendarModel.this.store.start();
			this.runs.declare(this.job);
			watch(this.runs.missedPeriods(KEY, this.job, () -> null));
			plan(this.own.current(now()) + 1);
			if (this.polls) {
				poll();
			}
		}

		/** Stop now, and start a process with the present schedule later. */
		void replace(Instant start) {
			this.stopped = true;
			Instance next = new Instance(CalendarModel.this.schedule);
			CalendarModel.this.instances.set(CalendarModel.this.instances.indexOf(this), next);
			next.schedule(start, next::start);
		}

		private Instant now() {
			return CalendarModel.this.store.time;
		}

		private void schedule(Instant time, Runnable action) {
			at(time, () -> {
				if (!this.stopped) {
					action.run();
				}
			});
		}

		private void watch(MissedPeriods missed) {
			Duration pause = missed.check();
			schedule(now().plus(pause).plusMillis(1), () -> watch(missed));
		}

		private void poll() {
			call(null);
			schedule(now().plus(periods(1)), this::poll);
		}

		/** A poller calls every minute, of which only the calls around a tick matter. */
		private void plan(long number) {
			Instant tick = this.own.tick(number).minus(this.skew);
			if (this.polls) {
				schedule(tick.minusSeconds(120), () -> call(null));
				schedule(tick.minusSeconds(60), () -> call(null));
				schedule(tick, () -> call(null));
			}
			schedule(this.polls ? tick.plusSeconds(60) : tick, () -> {
				call(number);
				plan(number + 1);
			});
		}

		/**
		 * Call the job.
		 * @param meant the unit whose work must be done afterwards, or {@code null}
		 */
		private void call(Long meant) {
			boolean fails = CalendarModel.this.random.nextInt(6) == 0;
			RunPeriod period = VirtualRuns.call(this.runs, this.job, fails);
			long due = (meant != null) ? meant : this.own.current(now());
			if (period != null) {
				long number = this.own.number(period.begin());
				if (number != this.own.current(now())) {
					violation("the period of " + period.begin() + " is served outside of it");
				}
				if (number < CalendarModel.this.first && CalendarModel.this.fromNextTick) {
					violation("the job has not waited for its first tick");
				}
				if ((!fails || !CalendarModel.this.repeatFailed) && !CalendarModel.this.served.add(number)) {
					violation("the period of " + period.begin() + " is served twice");
				}
			}
			if (!fails && due >= CalendarModel.this.first && !CalendarModel.this.served.contains(due)
					&& !hasEndedElsewhere(due)) {
				violation("the run for " + this.own.tick(due) + " is lost");
			}
		}

		/** On an instance with another schedule, the period may have ended already. */
		private boolean hasEndedElsewhere(long number) {
			return CalendarModel.this.store.settled(KEY)
				.stream()
				.anyMatch((row) -> !row.begin().equals(this.own.tick(unitOf(row)))
						&& (unitOf(row) > number || (unitOf(row) == number && row.run().outcome() == Outcome.MISSED)));
		}

	}

}
