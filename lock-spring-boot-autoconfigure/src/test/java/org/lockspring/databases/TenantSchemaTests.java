package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.internal.base.jdbc.TableLookup;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** A table in another schema keeps the library from looking for a duplicate early. */
@Tag("slow")
class TenantSchemaTests {

	@Test
	@UsesServer("postgresql")
	void secondTableIsFoundOnPostgreSql() throws SQLException {
		findsSecondTable(Engine.POSTGRESQL);
	}

	@Test
	@UsesServer("mysql")
	void secondTableIsFoundOnMySql() throws SQLException {
		findsSecondTable(Engine.MYSQL);
	}

	@Test
	@UsesServer("mariadb")
	void secondTableIsFoundOnMariaDb() throws SQLException {
		findsSecondTable(Engine.MARIADB);
	}

	private static void findsSecondTable(Engine engine) throws SQLException {
		String name = "runs_" + UUID.randomUUID().toString().replace("-", "");
		try (Connection connection = engine.freshDatabase().getConnection()) {
			JdbcTemplate jdbc = DatabaseFixture.on(connection);
			jdbc.execute("CREATE TABLE " + name + " (id INT PRIMARY KEY)");
			assertThat(TableLookup.isAmbiguous(connection, name, 1)).isFalse();
			jdbc.execute("CREATE SCHEMA " + name);
			jdbc.execute("CREATE TABLE " + name + "." + name + " (id INT PRIMARY KEY)");
			assertThat(TableLookup.isAmbiguous(connection, name, 1)).isTrue();
			assertThat(TableLookup.isAmbiguous(connection, name + "." + name, 1)).isFalse();
			// As with row-level security, or a view that selects the tenant's rows
			jdbc.execute("CREATE TABLE " + name + "_rows (tenant INT, id INT, PRIMARY KEY (tenant, id))");
			jdbc.execute("CREATE VIEW " + name + "_view AS SELECT id FROM " + name + "_rows");
			assertThat(TableLookup.isAmbiguous(connection, name + "_rows", 1)).isTrue();
			assertThat(TableLookup.isAmbiguous(connection, name + "_view", 1)).isTrue();
			assertThat(TableLookup.isAmbiguous(connection, name + "_hidden", 1)).isTrue();
		}
	}

}
