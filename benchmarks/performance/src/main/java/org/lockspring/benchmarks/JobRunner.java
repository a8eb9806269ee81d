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

	private final JobContestants contestant;

	private final ConfigurableApplicationContext context;

	private final JdbcTemplate jdbc;

	private final LongConsumer job;

	private final Loops threads = new Loops();

	private final LongAdder jobs = new LongAdder();

	JobRunner(JobContestants contestant, int redisPort, int postgresPort) {
		String server = "jdbc:postgresql://127.0.0.1:" + postgresPort + "/";
		String name = contestant.name().toLowerCase(Locale.ROOT) + "_" + postgresPort;
		new JdbcTemplate(new DriverManagerDataSource(server + "postgres?user=postgres"))
			.execute("CREATE DATABASE " + name);
		this.contestant = contestant;
		this.context = contestant.start(name, redisPort, server + name + "?user=postgres");
		this.jdbc = this.context.getBean(JdbcTemplate.class);
		this.jdbc.execute("CREATE TABLE account (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
		this.jdbc.update("INSERT INTO account SELECT id, 0 FROM generate_series(0, ?) AS id", ROWS - 1);
		this.jdbc.execute("CREATE TABLE account_fence (id BIGINT PRIMARY KEY, token BIGINT NOT NULL)");
		this.jdbc.execute("INSERT INTO account_fence SELECT id, 0 FROM account");
		this.job = contestant.job(this.context);
	}

	JobContestants contestant() {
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
		for (String setting : List.of("fsync", "synchronous_commit")) {
			Contestant.require("on".equals(this.jdbc.queryForObject("SHOW " + setting, String.class)),
					setting + " is off");
		}
	}

	@Override
	public void close() {
		this.threads.close();
		this.context.close();
	}

}
