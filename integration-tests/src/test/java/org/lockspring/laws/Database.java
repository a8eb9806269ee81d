package org.lockspring.laws;

import java.util.List;
import java.util.UUID;

import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.PostgresServer;
import org.postgresql.ds.PGSimpleDataSource;

import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The databases on which generated programs run. */
enum Database {

	H2("SET LOCK_TIMEOUT 1"), POSTGRESQL("SET lock_timeout = 1"), MARIADB("SET innodb_lock_wait_timeout = 0"),

	/** MySQL 8.4, whose shortest lock timeout is one second. */
	MYSQL("SET innodb_lock_wait_timeout = 1");

	final String noWait;

	Database(String noWait) {
		this.noWait = noWait;
	}

	/**
	 * Create an empty database, and return the properties of an application that uses it.
	 */
	List<String> create() {
		return switch (this) {
			case H2 -> properties("jdbc:h2:mem:" + UUID.randomUUID(), "sa", "");
			case POSTGRESQL -> {
				PGSimpleDataSource database = PostgresServer.freshDatabase();
				yield properties("jdbc:postgresql://127.0.0.1:%d/%s".formatted(PostgresServer.port(),
						database.getDatabaseName()), database.getUser(), database.getPassword());
			}
			case MARIADB -> properties((DriverManagerDataSource) MariaDbServer.freshDatabase());
			case MYSQL -> properties(MySqlServer.freshDatabase());
		};
	}

	boolean isInnoDb() {
		return this == MARIADB || this == MYSQL;
	}

	private static List<String> properties(DriverManagerDataSource database) {
		return properties(database.getUrl(), database.getUsername(), database.getPassword());
	}

	private static List<String> properties(String url, String user, String password) {
		return List.of("spring.datasource.url=" + url, "spring.datasource.username=" + user,
				"spring.datasource.password=" + password, "spring.datasource.hikari.minimum-idle=1",
				"spring.application.name=laws-" + UUID.randomUUID(), LongTtl.PROPERTY, "lock.tables.initialize=always");
	}

	/**
	 * Return the properties of an instance that fails wherever it would wait for a row.
	 * Its calls can run between two steps of another instance, in a fixed order.
	 */
	List<String> withoutWaiting() {
		return List.of("spring.datasource.hikari.connection-init-sql=" + this.noWait, "lock.fencing.claim-timeout=1ms");
	}

}
