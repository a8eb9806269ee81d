package org.lockspring.testing;

import java.util.UUID;

import org.postgresql.ds.PGSimpleDataSource;

import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** Databases on the shared servers, by the platform in the names of the schema files. */
public final class SqlServers {

	private SqlServers() {
	}

	/**
	 * Create a database.
	 * @param platform {@code postgresql}, {@code mysql}, {@code mariadb} or {@code h2}
	 * @param tables the library's tables to create: {@code lock}, {@code fence} or
	 * {@code run}
	 * @return a data source without a pool
	 */
	public static DriverManagerDataSource freshDatabase(String platform, String... tables) {
		DriverManagerDataSource database = switch (platform) {
			case "postgresql" -> postgres();
			case "mysql" -> MySqlServer.freshDatabase();
			case "mariadb" -> (DriverManagerDataSource) MariaDbServer.freshDatabase();
			case "h2" -> new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
			default -> throw new IllegalArgumentException("Unknown platform: " + platform);
		};
		return withTables(database, platform, tables);
	}

	/**
	 * Create the library's tables in the database of a dedicated server, and return it.
	 */
	public static DriverManagerDataSource withTables(DriverManagerDataSource database, String platform,
			String... tables) {
		for (String table : tables) {
			new ResourceDatabasePopulator(
					new ClassPathResource("org/lockspring/jdbc/schema-%s-%s.sql".formatted(table, platform)))
				.execute(database);
		}
		return database;
	}

	private static DriverManagerDataSource postgres() {
		PGSimpleDataSource database = PostgresServer.freshDatabase();
		return new DriverManagerDataSource(
				"jdbc:postgresql://127.0.0.1:%d/%s".formatted(PostgresServer.port(), database.getDatabaseName()),
				database.getUser(), database.getPassword());
	}

}
