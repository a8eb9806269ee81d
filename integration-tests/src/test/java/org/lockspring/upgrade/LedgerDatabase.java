package org.lockspring.upgrade;

import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.PostgresServer;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The database of a {@link Ledger}. */
record LedgerDatabase(String platform, String url, String user, String password) {

	static LedgerDatabase postgres() {
		PGSimpleDataSource database = PostgresServer.freshDatabase();
		return new LedgerDatabase("postgresql",
				"jdbc:postgresql://127.0.0.1:%d/%s".formatted(PostgresServer.port(), database.getDatabaseName()),
				database.getUser(), database.getPassword());
	}

	static LedgerDatabase mySql() {
		DriverManagerDataSource database = MySqlServer.freshDatabase();
		return new LedgerDatabase("mysql", database.getUrl(), database.getUsername(), database.getPassword());
	}

	static LedgerDatabase mariaDb() {
		DriverManagerDataSource database = (DriverManagerDataSource) MariaDbServer.freshDatabase();
		return new LedgerDatabase("mariadb", database.getUrl(), database.getUsername(), database.getPassword());
	}

	/**
	 * Create the tables with the scripts of the release, and return the properties of an
	 * application that uses them.
	 */
	List<String> install(String... others) throws IOException {
		for (String table : List.of("lock", "fence", "run")) {
			jdbc().execute(Release.read(Release.jar(),
					"org/lockspring/jdbc/schema-%s-%s.sql".formatted(table, this.platform)));
		}
		jdbc().execute("CREATE TABLE account (name VARCHAR(10) PRIMARY KEY, balance BIGINT)");
		jdbc().execute("INSERT INTO account VALUES ('alice', 0), ('bob', 0)");
		return Stream.concat(Stream.of(others),
				Stream.of("spring.application.name=ledger-" + UUID.randomUUID(), "spring.datasource.url=" + this.url,
						"spring.datasource.username=" + this.user, "spring.datasource.password=" + this.password))
			.toList();
	}

	List<Integer> balances() {
		return jdbc().queryForList("SELECT balance FROM account ORDER BY name", Integer.class);
	}

	JdbcTemplate jdbc() {
		return new JdbcTemplate(new DriverManagerDataSource(this.url, this.user, this.password));
	}

}
