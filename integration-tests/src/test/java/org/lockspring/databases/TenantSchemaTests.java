package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

import com.alibaba.druid.pool.DruidDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.sql.internal.TableLookup;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThat;

/** A table in another schema keeps the library from looking for a duplicate early. */
@Tag("slow")
class TenantSchemaTests {

	private static final int TENANTS = 10;

	@Test
	@UsesServer("postgresql")
	void secondTableIsFoundOnPostgreSql() throws SQLException {
		findsSecondTable(Engine.POSTGRESQL, "prepareThreshold=0");
	}

	@ParameterizedTest
	@ValueSource(strings = { "nullCatalogMeansCurrent=false", "nullCatalogMeansCurrent=true",
			"databaseTerm=SCHEMA&nullDatabaseMeansCurrent=true", "useInformationSchema=false" })
	@UsesServer("mysql")
	void secondTableIsFoundOnMySql(String settings) throws SQLException {
		findsSecondTable(Engine.MYSQL, settings);
	}

	@ParameterizedTest
	@ValueSource(strings = { "nullCatalogMeansCurrent=false", "nullCatalogMeansCurrent=true", "useCatalogTerm=SCHEMA" })
	@UsesServer("mariadb")
	void secondTableIsFoundOnMariaDb(String settings) throws SQLException {
		findsSecondTable(Engine.MARIADB, settings);
	}

	@ParameterizedTest
	@EnumSource
	@UsesServer({ "postgresql", "mysql", "mariadb" })
	void secondTableCountsOnceTheUserCanUseIt(Engine engine) throws SQLException {
		String name = newName();
		DriverManagerDataSource database = engine.freshDatabase();
		Consumer<String> admin = (script) -> Stream.of(script.replace("@", name).split("; ", -1))
			.forEach(new JdbcTemplate(database)::execute);
		admin.accept("CREATE USER @_user; CREATE TABLE @ (id INT PRIMARY KEY); GRANT ALL ON @ TO @_user; "
				+ "CREATE SCHEMA @; CREATE TABLE @.@ (id INT PRIMARY KEY)");
		try (Connection connection = database.getConnection(name + "_user", "")) {
			assertThat(TableLookup.isAmbiguous(connection, name, 1)).isFalse();
			// On PostgreSQL, the user has the right only after an aspect's SET ROLE
			admin.accept(
					(engine == Engine.POSTGRESQL)
							? "ALTER USER @_user NOINHERIT; CREATE ROLE @ ROLE @_user; "
									+ "GRANT USAGE ON SCHEMA @ TO @; GRANT ALL ON @.@ TO @"
							: "GRANT ALL ON @.@ TO @_user");
			assertThat(TableLookup.isAmbiguous(connection, name, 1)).isTrue();
		}
	}

	@ParameterizedTest
	@EnumSource
	@UsesServer({ "postgresql", "mysql", "mariadb" })
	void lookupPassesTheDefaultsOfDruidsWall(Engine engine) throws SQLException {
		String name = newName();
		DriverManagerDataSource database = engine.freshDatabase();
		new JdbcTemplate(database).execute("CREATE TABLE " + name + " (id INT PRIMARY KEY)");
		try (DruidDataSource druid = new DruidDataSource()) {
			druid.setUrl(database.getUrl());
			druid.setUsername(database.getUsername());
			druid.setPassword(database.getPassword());
			druid.setFilters("wall");
			try (Connection connection = druid.getConnection()) {
				assertThat(TableLookup.isAmbiguous(connection, name, 1)).isFalse();
			}
		}
	}

	/** Reading all roles again for each tenant's table takes seconds with a thousand. */
	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	@UsesServer("postgresql")
	void lookupReadsTheRolesOnceAndStopsAtTwoTables(boolean member) throws SQLException {
		String name = newName();
		DriverManagerDataSource database = Engine.POSTGRESQL.freshDatabase();
		try (Connection admin = database.getConnection()) {
			JdbcTemplate jdbc = DatabaseFixture.on(admin);
			jdbc.execute("CREATE USER @ NOINHERIT; CREATE TABLE @ (id INT PRIMARY KEY)".replace("@", name));
			for (int tenant = 0; tenant < TENANTS; tenant++) {
				jdbc.execute(("CREATE ROLE # " + (member ? "ROLE @" : "") + "; CREATE SCHEMA AUTHORIZATION #; "
						+ "CREATE TABLE #.@ (id INT PRIMARY KEY); GRANT ALL ON #.@ TO #")
					.replace("#", "@_" + tenant)
					.replace("@", name));
			}
		}
		try (Connection connection = database.getConnection(name, "")) {
			connection.setAutoCommit(false);
			Supplier<Long> scans = () -> DatabaseFixture.on(connection)
				.queryForObject("SELECT seq_scan FROM pg_stat_xact_sys_tables WHERE relname = 'pg_authid'", Long.class);
			long before = scans.get();
			List<?> schemas = ReflectionTestUtils.invokeMethod(TableLookup.class, "schemasWith", connection, name);
			assertThat(schemas).hasSize(member ? 2 : 1);
			assertThat(scans.get() - before).isOne();
		}
	}

	private static String newName() {
		return "runs_" + Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
	}

	private static void findsSecondTable(Engine engine, String settings) throws SQLException {
		String name = newName();
		DriverManagerDataSource database = engine.freshDatabase();
		database.setUrl(database.getUrl() + (database.getUrl().contains("?") ? "&" : "?") + settings);
		try (Connection connection = database.getConnection()) {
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
