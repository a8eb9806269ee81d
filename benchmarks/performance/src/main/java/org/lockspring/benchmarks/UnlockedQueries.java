package org.lockspring.benchmarks;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import org.lockspring.testing.InnoDbServer;
import org.lockspring.testing.InstalledServer;
import org.lockspring.testing.MySqlServer;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.InfrastructureProxy;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The cost of observing connections for code without a lock. The same pool is used with
 * and without its wrapper, in turns, so that noise affects both alike.
 */
final class UnlockedQueries implements Workload {

	private static final String ID = "unlocked-queries";

	private static final Duration ROUND = Duration.ofSeconds(2);

	private static final int WARM_UP_ROUNDS = 6;

	private static final int ROUNDS = 5;

	private static final String QUERY = "SELECT a.id, a.balance FROM account a WHERE a.id BETWEEN ? AND ?";

	private static final List<Object[]> ROWS = IntStream.range(0, 1000).mapToObj((id) -> new Object[] { id }).toList();

	@Override
	public String id() {
		return ID;
	}

	@Override
	public String title() {
		return "Statements without a lock";
	}

	@Override
	public void run(Session session) throws IOException {
		try (EmbeddedPostgres server = WholeJob.startDatabase()) {
			run(session, "PostgreSQL",
					new DriverManagerDataSource(server.getJdbcUrl("postgres", "postgres"), "postgres", ""));
		}
		if (!InstalledServer.MYSQL.isAvailable()) {
			session.results().skip(ID, "LOCK_TEST_SERVERS lacks MySQL");
			return;
		}
		try (InnoDbServer server = MySqlServer.start()) {
			run(session, "MySQL", server.freshDatabase());
		}
	}

	private static void run(Session session, String product, DriverManagerDataSource database) {
		try (ConfigurableApplicationContext application = start(session, database)) {
			DataSource bean = application.getBean(DataSource.class);
			Client observed = new Client(bean);
			Client plain = new Client((DataSource) ((InfrastructureProxy) bean).getWrappedObject());
			plain.jdbc().execute("CREATE TABLE account (id INT PRIMARY KEY, balance INT NOT NULL)");
			plain.jdbc().batchUpdate("INSERT INTO account VALUES (?, 0)", ROWS);
			compare(session, product + ", one row", plain, observed,
					(client) -> client.jdbc().queryForList(QUERY, 1, 1));
			compare(session, product + ", one row in a transaction", plain, observed,
					(client) -> client.transactions().execute((status) -> client.jdbc().queryForList(QUERY, 1, 1)));
			compare(session, product + ", 1000 rows", plain, observed,
					(client) -> client.jdbc().queryForList(QUERY, 0, 999));
			compare(session, product + ", a batch of 1000", plain, observed,
					(client) -> client.jdbc().batchUpdate("UPDATE account SET balance = 0 WHERE id = ?", ROWS));
		}
	}

	private static ConfigurableApplicationContext start(Session session, DriverManagerDataSource database) {
		return OurLocks.application(LockingAccountApplication.class, session.redis().port(), Contestants.TTL)
			.run("--spring.datasource.url=" + database.getUrl(),
					"--spring.datasource.username=" + database.getUsername(), "--lock.tables.initialize=always");
	}

	private static void compare(Session session, String name, Client plain, Client observed, Consumer<Client> work) {
		for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
			long plainTime = 0;
			long observedTime = 0;
			while (plainTime + observedTime < ROUND.toNanos()) {
				plainTime += nanos(plain, work);
				observedTime += nanos(observed, work);
			}
			if (round >= 0) {
				session.results().add(ID, name, "time", "% more", 100.0 * (observedTime - plainTime) / plainTime);
			}
		}
	}

	private static long nanos(Client client, Consumer<Client> work) {
		long start = System.nanoTime();
		work.accept(client);
		return System.nanoTime() - start;
	}

	private record Client(JdbcTemplate jdbc, TransactionTemplate transactions) {

		Client(DataSource dataSource) {
			this(new JdbcTemplate(dataSource), new TransactionTemplate(new DataSourceTransactionManager(dataSource)));
		}

	}

}
