package org.lockspring.benchmarks;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * One contestant's application, whose threads run whole jobs without a pause. It has its
 * own database, without the tokens and dead rows of the others.
 */
final class JobRunner implements AutoCloseable {

	private static final int ROWS = 8;

	private static final int WAITERS = 30;

	private static final Duration HOLD = Duration.ofMillis(20);

	private final JobStack stack;

	private final JobContestant contestant;

	private final ConfigurableApplicationContext context;

	private final JdbcTemplate jdbc;

	private final LongConsumer job;

	private final Loops threads = new Loops();

	private final LongAdder jobs = new LongAdder();

	JobRunner(JobStack stack, JobContestant contestant, int redisPort, int databasePort) {
		String name = contestant.name().toLowerCase(Locale.ROOT) + "_" + databasePort;
		new JdbcTemplate(new DriverManagerDataSource(stack.serverUrl(databasePort))).execute("CREATE DATABASE " + name);
		this.stack = stack;
		this.contestant = contestant;
		this.context = contestant.start(name, redisPort, stack.url(databasePort, name));
		this.jdbc = this.context.getBean(JdbcTemplate.class);
		this.jdbc.execute("CREATE TABLE account (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
		for (int id = 0; id < ROWS; id++) {
			this.jdbc.update("INSERT INTO account VALUES (?, 0)", id);
		}
		stack.otherTables().forEach(this.jdbc::execute);
		this.job = contestant.job(this.context);
	}

	JobContestant contestant() {
		return this.contestant;
	}

	/** Run a job on the calling thread. */
	void runOne() {
		counted(this.job, 0).run();
	}

	/** Return the jobs per second. */
	double measure(JobScenario scenario, Duration time) throws InterruptedException, ExecutionException {
		List<Runnable> loops = new ArrayList<>();
		for (int i = 0; i < scenario.threads(); i++) {
			loops.add(counted(this.job, i % scenario.rows()));
		}
		return measure(loops, time);
	}

	/**
	 * Return the speed of unlocked jobs beside waiters, relative to that without them.
	 */
	double measureBesideWaiters(Duration time) throws InterruptedException, ExecutionException {
		Accounts accounts = this.context.getBean(Accounts.class);
		List<Runnable> loops = new ArrayList<>(List.of(counted(accounts::deposit, 0)));
		double alone = measure(loops, time);
		for (int i = 0; i < WAITERS; i++) {
			loops.add(() -> accounts.hold(HOLD));
		}
		return measure(loops, time) / alone;
	}

	private Runnable counted(LongConsumer work, long row) {
		return () -> {
			work.accept(row);
			this.jobs.increment();
		};
	}

	private double measure(List<Runnable> loops, Duration time) throws InterruptedException, ExecutionException {
		return this.threads.measure(loops, time, this.jobs::sum);
	}

	/** Fail if an update was lost, or if a commit did not wait for the disk. */
	void verify() {
		long written = Objects.requireNonNull(this.jdbc.queryForObject("SELECT SUM(balance) FROM account", Long.class));
		Contestant.require(written == this.jobs.sum(),
				this.contestant + ": " + this.jobs.sum() + " jobs have written " + written);
		this.stack.durability().forEach((query, expected) -> {
			String actual = this.jdbc.queryForObject(query, String.class);
			Contestant.require(expected.equals(actual), query + " returns " + actual + " instead of " + expected);
		});
	}

	@Override
	public void close() {
		this.threads.close();
		this.context.close();
	}

}
