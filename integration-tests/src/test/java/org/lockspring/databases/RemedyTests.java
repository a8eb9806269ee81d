package org.lockspring.databases;

import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.Assumption.Finding;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.testing.CurrentPostgresServer;
import org.lockspring.testing.InnoDbServer;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The SQL statements that the assumptions recommend work. They change global settings, so
 * each test has a dedicated server.
 */
@Tag("slow")
class RemedyTests {

	/**
	 * SQL, unlike prose and properties, begins in capitals. A label names its database.
	 */
	private static final Pattern STATEMENT = Pattern.compile("(?:(\\w+): )?([A-Z]{3,} .*)", Pattern.DOTALL);

	@Test
	@UsesServer("postgresql-current")
	void postgres() {
		try (CurrentPostgresServer server = new CurrentPostgresServer()) {
			assertRemediesWork(Engine.POSTGRESQL, server.database());
		}
	}

	@Test
	@UsesServer("mysql")
	void mySql() {
		try (InnoDbServer server = MySqlServer.start()) {
			assertRemediesWork(Engine.MYSQL, server.freshDatabase());
		}
	}

	@Test
	@UsesServer("mariadb")
	void mariaDb() {
		try (InnoDbServer server = MariaDbServer.start()) {
			assertRemediesWork(Engine.MARIADB, server.freshDatabase());
		}
	}

	private static void assertRemediesWork(Engine engine, DriverManagerDataSource database) {
		new Instance(Instance.pool(database, 4), "jdbc").close();
		List<Assumption> before = withStatements(engine, database);
		// No test server is durable, and none ends idle transactions
		assertThat(before).anyMatch((assumption) -> assumption.finding() == Finding.VIOLATED)
			.anyMatch((assumption) -> assumption.statement().contains("stalls inside a transaction"));
		before.stream()
			.flatMap((assumption) -> statements(engine, assumption))
			.forEach(new JdbcTemplate(database)::execute);
		// PostgreSQL reloads its settings in the background
		Callers.soon()
			.untilAsserted(() -> assertThat(withStatements(engine, database))
				.filteredOn(
						(assumption) -> assumption.finding() != Finding.UNCHECKED || !assumption.evidence().isEmpty())
				.isNotEmpty()
				.allMatch((assumption) -> assumption.finding() == Finding.HOLDS));
	}

	/** Check the assumptions on new connections, and return those with SQL as remedy. */
	private static List<Assumption> withStatements(Engine engine, DataSource database) {
		try (JdbcFencingGuard guard = new JdbcFencingGuard(database, "jdbc", Callers.PATIENCE, Duration.ofDays(7));
				JdbcLockBackend backend = new JdbcLockBackend(database, Duration.ofDays(7), Callers.PATIENCE)) {
			return Stream
				.of(guard.assumptions(), backend.assumptions(LockMode.EFFICIENCY),
						backend.assumptions(LockMode.CORRECTNESS))
				.flatMap(List::stream)
				.filter((assumption) -> statements(engine, assumption).findAny().isPresent())
				.toList();
		}
	}

	private static Stream<String> statements(Engine engine, Assumption assumption) {
		Matcher sql = STATEMENT.matcher(assumption.remedy());
		boolean applies = sql.matches() && (sql.group(1) == null || sql.group(1).equalsIgnoreCase(engine.name()));
		return applies ? Pattern.compile(";\\s*").splitAsStream(sql.group(2)) : Stream.empty();
	}

}
