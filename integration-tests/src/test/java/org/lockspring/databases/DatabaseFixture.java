package org.lockspring.databases;

import java.net.URI;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.databases.Callers.Caller;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * One database with a table of accounts for all tests of a class, and the applications
 * that use it.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class DatabaseFixture {

	final Engine engine;

	final Callers callers = new Callers();

	DriverManagerDataSource database;

	/** A connection outside of all applications. */
	JdbcTemplate observer;

	private final Deque<AutoCloseable> resources = new ArrayDeque<>();

	private final AtomicInteger keys = new AtomicInteger();

	DatabaseFixture(Engine engine) {
		this.engine = engine;
	}

	DriverManagerDataSource createDatabase() {
		return this.engine.freshDatabase();
	}

	@BeforeAll
	void createAccounts() throws SQLException {
		this.database = createDatabase();
		this.observer = on(closeAtTheEnd(this.database.getConnection()));
		this.observer.execute("CREATE TABLE account (id INT PRIMARY KEY, balance INT NOT NULL)");
		this.observer.update("INSERT INTO account VALUES (1, 0), (2, 0), (3, 0), (4, 0), (5, 0)");
	}

	@AfterEach
	void resetAccounts() throws InterruptedException {
		this.callers.finish();
		this.observer.update("UPDATE account SET balance = 0");
	}

	@AfterAll
	void closeResources() throws Exception {
		while (!this.resources.isEmpty()) {
			this.resources.pop().close();
		}
	}

	static JdbcTemplate on(Connection connection) {
		return new JdbcTemplate(new SingleConnectionDataSource(connection, true));
	}

	<T extends AutoCloseable> T closeAtTheEnd(T resource) {
		this.resources.push(resource);
		return resource;
	}

	Instance start(String backend) {
		return closeAtTheEnd(new Instance(Instance.pool(this.database, 8), backend));
	}

	/** Start an application that runs a statement on each new connection. */
	Instance start(String backend, String initSql) {
		HikariDataSource pool = Instance.pool(this.database, 8);
		pool.setConnectionInitSql(initSql);
		return closeAtTheEnd(new Instance(pool, backend));
	}

	int port() {
		return address().getPort();
	}

	private URI address() {
		return URI.create(this.database.getUrl().substring("jdbc:".length()));
	}

	/** Return the database by a URL with the hosts a and b, and the name bank. */
	DriverManagerDataSource withUrl(String url) {
		return withUrl(url, port(), port());
	}

	DriverManagerDataSource withUrl(String url, int a, int b) {
		return new DriverManagerDataSource(url.replaceAll("\\ba\\b", "127.0.0.1:" + a)
			.replaceAll("\\bb\\b", "127.0.0.1:" + b)
			.replace("/bank", address().getPath()), this.database.getUsername(), this.database.getPassword());
	}

	/** Return the id of a connection to MySQL or MariaDB. */
	long session(Connection connection) {
		// A template would add a callback to the thread's transaction
		try (Statement statement = connection.createStatement();
				ResultSet id = statement.executeQuery("SELECT CONNECTION_ID()")) {
			id.next();
			return id.getLong(1);
		}
		catch (SQLException ex) {
			throw new IllegalStateException(ex);
		}
	}

	/** End such a connection, and wait for its rollback. */
	void disconnect(long session) {
		CompletableFuture.runAsync(() -> this.observer.execute("KILL " + session)).join();
		Callers.soon()
			.until(() -> this.observer
				.queryForList("SELECT 1 FROM information_schema.processlist WHERE id = ?", session)
				.isEmpty());
	}

	/** Claim and write as a successor on another instance would. */
	void overtake(Instance instance, String key) {
		instance.expire(key);
		this.observer.update("DELETE FROM lock_fence WHERE resource LIKE ?", "%" + key + "%");
		this.observer.update(
				"INSERT INTO lock_fence (resource, token, owner, namespace, updated_at) VALUES (?, ?, 'successor', ?, NOW())",
				new StoredNames(Instance.NAMESPACE).of(key), Long.MAX_VALUE / 2, Instance.NAMESPACE);
		this.observer.update("UPDATE account SET balance = 10 WHERE id = 1");
	}

	/** Return a key that has no row yet, and sorts after all earlier ones. */
	String newKey() {
		return "key:" + (1000 + this.keys.incrementAndGet());
	}

	int waitingSessions() {
		return Objects.requireNonNull(this.observer.queryForObject(this.engine.countWaitingSessions(), Integer.class));
	}

	/** Wait until the callers wait for a lock, in the database or in the process. */
	void awaitWaiting(List<Caller> waiters) {
		Callers.soon()
			.alias("the callers wait")
			.until(() -> waiters.stream().anyMatch(Caller::isDone)
					|| waiters.stream().filter(Caller::isParked).count() + waitingSessions() >= waiters.size());
		waiters.stream().filter(Caller::isDone).forEach(Caller::assertSucceeds);
		assertThat(waiters).as("callers of a held lock").noneMatch(Caller::isDone);
	}

	/** Return the sum of the MySQL or MariaDB status counters that a statement shows. */
	static long sum(JdbcTemplate jdbc, String showStatus) {
		return jdbc.query(showStatus, (row, index) -> row.getLong(2)).stream().mapToLong(Long::longValue).sum();
	}

}
