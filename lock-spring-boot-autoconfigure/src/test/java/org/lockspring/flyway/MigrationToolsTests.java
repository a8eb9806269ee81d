package org.lockspring.flyway;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import liquibase.integration.spring.SpringLiquibase;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDialect;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/** The tables through Flyway and Liquibase, as docs/reference/sql.md describes. */
@Tag("slow")
class MigrationToolsTests {

	private static final String INCLUDE = "- include: { file: org/lockspring/jdbc/changelog.xml }";

	private static final String MIGRATION = "public class V7__Lock_tables extends org.lockspring.flyway.LockTablesMigration {}";

	@Test
	void applicationWithFlywayIsOnlyToldItsMigration() {
		assertThat(remedy(withFlyway())).startsWith("Add '" + MIGRATION)
			.containsOnlyOnce(MIGRATION)
			.doesNotContain(INCLUDE, "CREATE TABLE", "lock.tables.initialize")
			.hasSizeLessThan(400);
	}

	@Test
	void applicationWithLiquibaseIsOnlyToldItsChangelog() {
		assertThat(remedy(withLiquibase())).startsWith("Add <include file=")
			.containsOnlyOnce(INCLUDE)
			.doesNotContain(MIGRATION, "CREATE TABLE", "lock.tables.initialize")
			.hasSizeLessThan(400);
	}

	@Test
	void toolThatIsOnlyOnTheClassPathIsNotAdvised() {
		assertThat(remedy(application(h2()))).startsWith("Set lock.tables.initialize=always")
			.doesNotContain(MIGRATION, INCLUDE);
	}

	@Test
	void messageHasTheConfiguredNames() {
		String[] names = { "lock.tables.schema=locks", "lock.tables.prefix=app_" };
		assertThat(remedy(withLiquibase().withPropertyValues(names))).contains(
				"spring.liquibase.parameters.lock.tables.schema=locks",
				"spring.liquibase.parameters.lock.tables.prefix=app_");
		assertThat(remedy(withFlyway().withPropertyValues(names))).contains("new LockTables(\"locks\", \"app_\"")
			.doesNotContain("lock.tables.schema");
	}

	@Test
	void otherDatabaseIsMentionedIfThereIsOne() {
		assertThat(remedy(application(h2()).withBean("other", DataSource.class, MigrationToolsTests::h2,
				(definition) -> definition.setFallback(true))))
			.containsOnlyOnce("@LockDataSource")
			.containsOnlyOnce("lock.fencing.jdbc.data-source");
	}

	@Test
	void manualHasTheSameLines() {
		assertThat(Path.of("../docs/reference/sql.md")).content().contains(INCLUDE, MIGRATION);
	}

	private static String remedy(ApplicationContextRunner application) {
		AtomicReference<Throwable> failure = new AtomicReference<>();
		application.run((context) -> failure.set(context.getStartupFailure()));
		return ((InvalidLockDefinitionException) failure.get()).getRemedy();
	}

	private static ApplicationContextRunner withFlyway() {
		return application(h2()).withBean(Flyway.class, () -> Flyway.configure().load());
	}

	private static ApplicationContextRunner withLiquibase() {
		return application(h2()).withBean(SpringLiquibase.class, () -> {
			SpringLiquibase liquibase = new SpringLiquibase();
			liquibase.setShouldRun(false);
			return liquibase;
		});
	}

	private static DataSource h2() {
		return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
	}

	private static ApplicationContextRunner application(DataSource database) {
		return new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(DataSourceTransactionManagerAutoConfiguration.class,
					LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
					LockFencingAutoConfiguration.class))
			.withBean(DataSource.class, () -> database)
			.withBean(SqlDialect.class, () -> SqlDialect.standard("HSQL Database Engine"))
			.withBean(Job.class)
			.withPropertyValues("lock.tables.initialize=never");
	}

	@TestInstance(TestInstance.Lifecycle.PER_CLASS)
	abstract static class Contract {

		abstract DataSource database();

		List<Tool> tools() {
			return List.of(Tool.values());
		}

		@ParameterizedTest
		@MethodSource("tools")
		void createsAllTablesOnce(Tool tool) throws Exception {
			DataSource database = database();
			tool.migrate(database, "", "lock_");
			assertThat(runs(application(database))).isTrue();
			tool.migrate(database, "", "lock_");
			assertThat(runs(application(database))).isFalse();
		}

		@ParameterizedTest
		@MethodSource("tools")
		void keepsTheTablesThatExistAndAddsTheOthers(Tool tool) throws Exception {
			DataSource database = database();
			assertThat(runs(application(database).withPropertyValues("lock.tables.initialize=always"))).isTrue();
			new JdbcTemplate(database).execute("DROP TABLE lock_entry");
			tool.migrate(database, "", "lock_");
			assertThat(runs(application(database))).isFalse();
		}

		@ParameterizedTest
		@MethodSource("tools")
		void usesAnotherSchemaAndPrefix(Tool tool) throws Exception {
			DataSource database = database();
			String schema = "locks" + UUID.randomUUID().toString().substring(0, 8);
			new JdbcTemplate(database).execute("CREATE SCHEMA " + schema);
			tool.migrate(database, schema, "app_");
			assertThat(runs(application(database).withPropertyValues("lock.tables.schema=" + schema,
					"lock.tables.prefix=app_")))
				.isTrue();
		}

		private static boolean runs(ApplicationContextRunner application) {
			AtomicBoolean ran = new AtomicBoolean();
			application.run((context) -> context.getBean(Job.class).run(() -> ran.set(true)));
			return ran.get();
		}

	}

	@Nested
	@UsesServer("h2")
	class H2 extends Contract {

		@Override
		DataSource database() {
			return h2();
		}

	}

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		@Override
		DataSource database() {
			return PostgresServer.freshDatabase();
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		@Override
		DataSource database() {
			return MySqlServer.freshDatabase();
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		@Override
		DataSource database() {
			return MariaDbServer.freshDatabase();
		}

	}

	/** Its scripts fail if the table exists, as those of Oracle do. */
	@Nested
	class Hsqldb extends Contract {

		@Override
		DataSource database() {
			return new DriverManagerDataSource("jdbc:hsqldb:mem:" + UUID.randomUUID() + ";hsqldb.tx=mvcc", "SA", "");
		}

		@Override
		List<Tool> tools() {
			return List.of(Tool.LIQUIBASE);
		}

	}

	enum Tool {

		LIQUIBASE {
			@Override
			void migrate(DataSource database, String schema, String prefix) throws Exception {
				SpringLiquibase liquibase = new SpringLiquibase();
				liquibase.setAnalyticsEnabled(false);
				liquibase.setDataSource(database);
				liquibase.setResourceLoader(new DefaultResourceLoader());
				liquibase.setChangeLog("classpath:org/lockspring/flyway/application-changelog.yaml");
				if (!schema.isEmpty()) {
					liquibase
						.setChangeLogParameters(Map.of("lock.tables.schema", schema, "lock.tables.prefix", prefix));
				}
				liquibase.afterPropertiesSet();
			}
		},

		FLYWAY {
			@Override
			void migrate(DataSource database, String schema, String prefix) {
				Flyway.configure()
					.dataSource(database)
					.baselineOnMigrate(true)
					.javaMigrations(schema.isEmpty() ? new V7__Lock_tables()
							: new V8__Renamed_tables(new LockTables(schema, prefix, List.of())))
					.load()
					.migrate();
			}
		};

		abstract void migrate(DataSource database, String schema, String prefix) throws Exception;

	}

	static class V7__Lock_tables extends LockTablesMigration {

	}

	static class V8__Renamed_tables extends LockTablesMigration {

		V8__Renamed_tables(LockTables tables) {
			super(tables);
		}

	}

	public static class Job {

		@DistributedLock(key = "job", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		public void run(Runnable work) {
			work.run();
		}

	}

}
