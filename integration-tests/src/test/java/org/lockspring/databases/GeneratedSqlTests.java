package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.sql.internal.SqlEffect;
import org.lockspring.sql.internal.SqlKind;
import org.lockspring.sql.internal.SqlSyntax;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/** A real server says what each text has done, and its kind must allow for that. */
@Tag("slow")
public class GeneratedSqlTests {

	private static final int TEXTS = Repetitions.count("sql.texts", 300, 6000);

	@Test
	@UsesServer("postgresql")
	void onPostgreSql() throws SQLException {
		search(Engine.POSTGRESQL.freshDatabase(), SqlSyntax.POSTGRESQL, List.of(
				"CREATE FUNCTION pay() RETURNS INT LANGUAGE SQL AS 'UPDATE account SET balance = balance + 1 RETURNING 1'",
				"CREATE FUNCTION total() RETURNS INT LANGUAGE SQL AS 'SELECT MAX(balance) FROM account'",
				"CREATE PROCEDURE settle() LANGUAGE SQL AS 'UPDATE account SET balance = balance + 1'"),
				List.of("SET standard_conforming_strings = on", "SET standard_conforming_strings = off"));
	}

	@Test
	@UsesServer("mysql")
	void onMySql() throws SQLException {
		searchInnoDb(Engine.MYSQL);
	}

	@Test
	@UsesServer("mariadb")
	void onMariaDb() throws SQLException {
		searchInnoDb(Engine.MARIADB);
	}

	@Test
	@UsesServer("h2")
	void onH2() throws SQLException {
		search(new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID()), SqlSyntax.OTHER,
				List.of("CREATE ALIAS pay FOR '" + getClass().getName() + ".pay'"), List.of("SET @a = 1"));
	}

	/** H2 calls this. */
	public static int pay(Connection connection) throws SQLException {
		try (Statement statement = connection.createStatement()) {
			return statement.executeUpdate("UPDATE account SET balance = balance + 1");
		}
	}

	private void searchInnoDb(Engine engine) throws SQLException {
		DriverManagerDataSource database = engine.freshDatabase();
		database.setUrl(database.getUrl() + "?allowMultiQueries=true");
		search(database, SqlSyntax.MYSQL, List.of(
				"CREATE FUNCTION pay() RETURNS INT BEGIN UPDATE account SET balance = balance + 1; RETURN 1; END",
				"CREATE FUNCTION total() RETURNS INT BEGIN DECLARE a INT; SELECT MAX(balance) INTO a FROM account; RETURN a; END",
				"CREATE PROCEDURE settle() BEGIN START TRANSACTION; UPDATE account SET balance = balance + 1; COMMIT; END"),
				List.of("SET sql_mode = ''", "SET sql_mode = NO_BACKSLASH_ESCAPES", "SET sql_mode = ANSI_QUOTES"));
	}

	private void search(DriverManagerDataSource database, SqlSyntax syntax, List<String> routines, List<String> modes)
			throws SQLException {
		try (Connection connection = database.getConnection(); Connection second = database.getConnection()) {
			JdbcTemplate observer = DatabaseFixture.on(second);
			for (String table : List.of("account", "earlier", "later")) {
				observer.execute("CREATE TABLE " + table + " (id INT PRIMARY KEY, balance INT)");
				observer.execute("INSERT INTO " + table + " VALUES (1, 0)");
			}
			observer.execute("CREATE TABLE other (a INT)");
			routines.forEach(observer::execute);
			GeneratedSql texts = new GeneratedSql(syntax, Repetitions.seed(1));
			Map<String, Integer> counts = new TreeMap<>();
			List<String> unsafe = new ArrayList<>();
			for (int i = 0; i < TEXTS; i++) {
				String mode = modes.get(i % modes.size());
				String sql = texts.next();
				SqlKind kind = SqlKind.of(sql, syntax);
				for (String effect : run(connection, observer, syntax, mode, sql)) {
					counts.merge(effect, 1, Integer::sum);
					if (!allows(kind, effect)) {
						unsafe.add("%s with %s: <%s> is only %s".formatted(effect, mode, sql, kind));
					}
				}
				counts.merge(kind.mayWrite() ? "fenced" : "not fenced", 1, Integer::sum);
			}
			System.out.println("SQL for " + database.getUrl() + ": " + counts);
			unsafe.forEach(System.out::println);
			assertThat(unsafe).isEmpty();
			assertThat(List.of("writes", "commits", "not fenced"))
				.allSatisfy((each) -> assertThat(counts.get(each)).as(each).isGreaterThan(TEXTS / 40));
		}
	}

	private static boolean allows(SqlKind kind, String effect) {
		return switch (effect) {
			case "writes" -> kind.mayWrite();
			case "commits" -> kind.has(SqlEffect.MAY_COMMIT);
			default -> kind.mayTakeSnapshot(SqlSyntax.MYSQL);
		};
	}

	/** Run a text in a transaction that has written, and return what it has done. */
	private static List<String> run(Connection connection, JdbcTemplate observer, SqlSyntax syntax, String mode,
			String sql) throws SQLException {
		JdbcTemplate session = DatabaseFixture.on(connection);
		session.execute(mode);
		connection.setAutoCommit(false);
		int account = balance(observer, "account");
		int earlier = balance(observer, "earlier");
		session.update("UPDATE earlier SET balance = balance + 1");
		boolean aborted = !succeeds(connection, sql) && syntax == SqlSyntax.POSTGRESQL;
		List<String> effects = new ArrayList<>();
		if (balance(observer, "earlier") != earlier) {
			effects.add("commits");
		}
		if (syntax == SqlSyntax.MYSQL) {
			session.execute("UNLOCK TABLES");
			observer.update("UPDATE later SET balance = balance + 1");
			if (balance(session, "later") != balance(observer, "later")) {
				effects.add("takes a snapshot");
			}
		}
		if (balance(aborted ? observer : session, "account") != account) {
			effects.add("writes");
		}
		session.execute("ROLLBACK");
		connection.setAutoCommit(true);
		return effects;
	}

	private static boolean succeeds(Connection connection, String sql) {
		try (Statement statement = connection.createStatement()) {
			boolean more = statement.execute(sql);
			while (more || statement.getUpdateCount() >= 0) {
				more = statement.getMoreResults();
			}
			return true;
		}
		catch (SQLException ex) {
			return false;
		}
	}

	private static int balance(JdbcTemplate jdbc, String table) {
		return jdbc.queryForObject("SELECT balance FROM " + table, Integer.class);
	}

}
