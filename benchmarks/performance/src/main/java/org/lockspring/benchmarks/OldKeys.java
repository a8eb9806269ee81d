package org.lockspring.benchmarks;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.sql.internal.Housekeeping;
import org.lockspring.testing.InnoDbServer;
import org.lockspring.testing.InstalledServer;
import org.lockspring.testing.MySqlServer;

import org.springframework.beans.DirectFieldAccessor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * The cleanup of {@code lock_fence} after a week of new, random keys. Those of one hour
 * are past their retention.
 */
enum OldKeys implements Workload {

	POSTGRESQL("PostgreSQL"), MYSQL("MySQL");

	static final String SMALL = "0.6 million rows";

	static final String LARGE = "6 million rows";

	static final String TIME = "one pass with 1 ms delay";

	static final String RATE = "deleted";

	static final String KEPT = "whole job during a pass";

	private static final int THREADS = 8;

	private static final int ROUNDS = 6;

	private static final Duration TURN = Duration.ofSeconds(4);

	private final String server;

	OldKeys(String server) {
		this.server = server;
	}

	@Override
	public String id() {
		return "old-keys-" + name().toLowerCase(Locale.ROOT);
	}

	@Override
	public String title() {
		return "Cleanup of old keys in " + this.server;
	}

	@Override
	public void run(Session session) throws Exception {
		if (this == POSTGRESQL) {
			try (EmbeddedPostgres postgres = WholeJob.startDatabase()) {
				run(session, "jdbc:postgresql://127.0.0.1:" + postgres.getPort() + "/postgres?user=postgres");
			}
		}
		else if (InstalledServer.MYSQL.isAvailable()) {
			try (InnoDbServer mysql = MySqlServer.start(DatabaseLocks.DURABLE.toArray(String[]::new))) {
				run(session, mysql.freshDatabase().getUrl() + "?user=root");
			}
		}
		else {
			session.results().skip(id(), "LOCK_TEST_SERVERS lacks this server");
		}
	}

	private void run(Session session, String url) throws Exception {
		JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(url));
		// The ids also number the old keys
		jdbc.execute("CREATE TABLE account (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
		jdbc.execute("INSERT INTO account VALUES "
				+ IntStream.range(0, 6000).mapToObj("(%d, 0)"::formatted).collect(Collectors.joining(", ")));
		int port = URI.create(url.substring("jdbc:".length())).getPort();
		try (DelayProxy proxy = new DelayProxy(port, Duration.ofMillis(1));
				ConfigurableApplicationContext delayed = start(session, url.replace(":" + port, ":" + proxy.port()))) {
			Housekeeping cleanup = cleanup(delayed);
			timePass(session, jdbc, cleanup, SMALL, 600_000);
			timePass(session, jdbc, cleanup, LARGE, 6_000_000);
		}
		// Otherwise, the next instance would leave this hour to the first one
		jdbc.execute("DELETE FROM lock_fence WHERE resource < 'shop:{'");
		try (ConfigurableApplicationContext direct = start(session, url)) {
			compareThroughput(session, jdbc, direct);
		}
	}

	private static ConfigurableApplicationContext start(Session session, String url) {
		return JobContestants.CORRECTNESS.start("shop", session.redis().port(), url);
	}

	/** Return the guard's cleanup, without its own schedule. */
	private static Housekeeping cleanup(ConfigurableApplicationContext application) {
		application.getBean(Accounts.class).depositCorrectly(0);
		Housekeeping cleanup = (Housekeeping) Objects.requireNonNull(
				new DirectFieldAccessor(application.getBean(JdbcFencingGuard.class)).getPropertyValue("housekeeping"));
		cleanup.close();
		return cleanup;
	}

	private void timePass(Session session, JdbcTemplate jdbc, Housekeeping cleanup, String size, int rows) {
		int old = rows / 1000 * 6;
		jdbc.execute("TRUNCATE TABLE lock_fence");
		insert(jdbc, "a", rows, old);
		jdbc.execute((this == POSTGRESQL) ? "VACUUM ANALYZE lock_fence" : "ANALYZE TABLE lock_fence");
		long start = System.nanoTime();
		cleanup.clean();
		double seconds = (System.nanoTime() - start) / 1e9;
		Integer left = jdbc.queryForObject("SELECT COUNT(*) FROM lock_fence WHERE namespace = 'redis'", Integer.class);
		Contestant.require(Objects.equals(left, rows - old), "The cleanup has left " + left + " rows");
		session.results().add(id(), size, TIME, "s", seconds);
		session.results().add(id(), size, RATE, "rows/s", old / seconds);
	}

	/** InnoDB orders its rows by key in any case, and would take hours to do so. */
	private void insert(JdbcTemplate jdbc, String salt, int rows, int old) {
		jdbc.execute("""
				INSERT INTO lock_fence
				SELECT CONCAT('shop:{order:', MD5(CONCAT('%s', a.id * 1000 + b.id)), '}'), 1, REPEAT('o', 100), 'redis',
					CASE WHEN a.id * 1000 + b.id < %d THEN TIMESTAMP '2020-01-01 00:00:00' ELSE CURRENT_TIMESTAMP END
				FROM account a, account b WHERE a.id < %d AND b.id < 1000 %s""".formatted(salt, old, rows / 1000,
				(this == MYSQL) ? "ORDER BY 1" : ""));
	}

	/**
	 * A pass cannot pause, so each round interrupts one, and gets old rows of its own.
	 */
	private void compareThroughput(Session session, JdbcTemplate jdbc, ConfigurableApplicationContext application)
			throws Exception {
		Housekeeping cleanup = cleanup(application);
		Accounts accounts = application.getBean(Accounts.class);
		LongAdder jobs = new LongAdder();
		List<Runnable> loops = IntStream.range(0, THREADS).<Runnable>mapToObj((row) -> () -> {
			accounts.depositCorrectly(row);
			jobs.increment();
		}).toList();
		try (Loops threads = new Loops()) {
			threads.measure(loops, TURN.multipliedBy(10), jobs::sum);
			for (int round = 0; round < ROUNDS; round++) {
				insert(jdbc, round + "-", 36_000, 36_000);
				double before = threads.measure(loops, TURN, jobs::sum);
				Thread pass = new Thread(cleanup::clean);
				pass.start();
				double during = threads.measure(loops, TURN.multipliedBy(2), jobs::sum);
				Contestant.require(pass.isAlive(), "The pass has ended too early");
				pass.interrupt();
				pass.join();
				double after = threads.measure(loops, TURN, jobs::sum);
				session.results().add(id(), LARGE, KEPT, "of its throughput", 2 * during / (before + after));
			}
		}
	}

}
