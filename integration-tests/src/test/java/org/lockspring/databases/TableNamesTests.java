package org.lockspring.databases;

import java.nio.file.Path;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.testing.OwnTables;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceInitializationAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/** The properties {@code lock.tables.*}. */
@Tag("extended")
class TableNamesTests {

	private static final String ALL = "lock.tables.initialize=always";

	private static ApplicationContextRunner application(DataSource database, String backend) {
		return new ApplicationContextRunner().withUserConfiguration(Instance.Application.class)
			.withBean(DataSource.class, () -> database)
			.withPropertyValues("lock.namespace=bank", "lock.correctness.backend=" + backend);
	}

	/** Spring Boot does not take a file for an embedded database. */
	private static DataSource h2(Path folder) {
		return new DriverManagerDataSource("jdbc:h2:" + folder.resolve("bank") + ";DB_CLOSE_DELAY=1");
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void tablesHaveTheSchemaAndThePrefix(String backend, @TempDir Path folder) {
		assertRenamed(h2(folder), backend);
	}

	@Tag("slow")
	@UsesServer({ "postgresql", "mysql", "mariadb" })
	@ParameterizedTest
	@EnumSource
	void tablesHaveTheSchemaAndThePrefixOnServers(Engine engine) {
		assertRenamed(engine.freshDatabase(), "jdbc");
		assertRenamed(engine.freshDatabase(), "transaction");
	}

	private static void assertRenamed(DataSource database, String backend) {
		JdbcTemplate jdbc = new JdbcTemplate(database);
		String schema = "locks_" + backend;
		jdbc.execute("CREATE SCHEMA " + schema);
		application(database, backend)
			.withPropertyValues(ALL, "lock.tables.schema=" + schema, "lock.tables.prefix=Bank_")
			.run((context) -> {
				// A key that names a table is data
				context.getBean(Methods.class).once("lock_entry", Methods.NOTHING);
				assertThat(jdbc.queryForList("SELECT outcome FROM " + schema + ".Bank_run", String.class))
					.containsExactly("COMMITTED");
				assertThat(jdbc.queryForList("SELECT name FROM " + schema + ".Bank_entry", String.class))
					.singleElement()
					.asString()
					.endsWith("{lock_entry}");
				if (backend.equals("jdbc")) {
					assertThat(jdbc.queryForList("SELECT token FROM " + schema + ".Bank_fence WHERE owner <> '-'"))
						.hasSize(1);
				}
			});
	}

	@ParameterizedTest
	@ValueSource(strings = { "prefix=", "prefix=a b", "prefix=1a", "prefix=x;DROP TABLE y;--", "prefix=a.b",
			"prefix=$1", "schema=my-schema", "schema=\"x\"", "schema=\u00e4",
			"prefix=p2345678901234567890123456789012345678901234567890123456789" })
	void nameThatIsNoIdentifierStopsTheStart(String property, @TempDir Path folder) {
		application(h2(folder), "jdbc").withPropertyValues("lock.tables." + property)
			.run((context) -> assertThat(context).getFailure()
				.rootCause()
				.isInstanceOf(InvalidLockDefinitionException.class)
				.hasMessageContainingAll("lock.tables." + property.substring(0, 6), "not an SQL identifier"));
	}

	@Test
	void failedStartNamesAllMissingTables(@TempDir Path folder) {
		application(h2(folder), "jdbc").withPropertyValues("lock.tables.prefix=app_")
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("the tables app_entry, app_fence, app_run", ALL,
						"CREATE TABLE IF NOT EXISTS app_entry", "CREATE TABLE IF NOT EXISTS app_fence",
						"CREATE TABLE IF NOT EXISTS app_run"));
	}

	@ParameterizedTest
	@CsvSource({ "lock_entry, fence, run", "lock_fence, lock, run", "lock_run, lock, fence" })
	void failedStartNamesTheOneMissingTableAndItsAdviceWorks(String table, String first, String second,
			@TempDir Path folder) {
		application(h2(folder), "jdbc").withInitializer(OwnTables.only(first, second))
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("need the table " + table + ",", "set lock.tables.schema", ALL));
		application(h2(folder), "jdbc").withPropertyValues(ALL).run((context) -> assertThat(context).hasNotFailed());
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void scriptsOfTheApplicationCreateTheTables(String backend, @TempDir Path folder) {
		application(h2(folder), backend)
			.withConfiguration(AutoConfigurations.of(DataSourceInitializationAutoConfiguration.class))
			.withPropertyValues("lock.tables.initialize=never", "spring.sql.init.mode=always",
					"spring.sql.init.schema-locations=classpath*:org/lockspring/jdbc/schema-*-h2.sql")
			.run((context) -> context.getBean(Methods.class).once("key", Methods.NOTHING));
	}

	@Test
	void missingSchemaIsNamedAsTheReason(@TempDir Path folder) {
		application(h2(folder), "jdbc").withPropertyValues(ALL, "lock.tables.schema=absent")
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("has refused to create it", "\"ABSENT\"")
				.hasMessageNotContainingAny("=always", "set lock.tables.schema"));
	}

}
