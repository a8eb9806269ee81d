package org.lockspring.upgrade;

import java.util.List;
import java.util.Map;

import javax.sql.DataSource;

import liquibase.exception.LiquibaseException;
import liquibase.integration.spring.SpringLiquibase;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.MigrationInfo;
import org.flywaydb.core.api.MigrationState;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.flyway.LockTablesMigration;
import org.lockspring.testing.UsesServer;

import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** Flyway and Liquibase recognize the histories in {@link Fixtures}. */
@Tag("extended")
@UsesServer("postgresql")
class StoredMigrationsTests {

	@Test
	void flywayRunsNoMigrationAgain() {
		Flyway flyway = Flyway.configure()
			.dataSource(Fixtures.postgres("flyway-history.sql"))
			.javaMigrations(new V7__Lock_tables())
			.load();
		assertThat(flyway.migrate().migrationsExecuted).isZero();
		assertThat(flyway.info().all()).extracting(MigrationInfo::getState).containsExactly(MigrationState.SUCCESS);
	}

	@Test
	void liquibaseRunsNoChangeAgain() throws LiquibaseException {
		DataSource database = Fixtures.postgres("liquibase-history.sql");
		List<Map<String, Object>> stored = changes(database);
		SpringLiquibase liquibase = new SpringLiquibase();
		liquibase.setDataSource(database);
		liquibase.setResourceLoader(new DefaultResourceLoader());
		liquibase.setChangeLog("classpath:org/lockspring/jdbc/changelog.xml");
		liquibase.setAnalyticsEnabled(false);
		liquibase.afterPropertiesSet();
		assertThat(changes(database)).hasSize(3).isEqualTo(stored);
	}

	private static List<Map<String, Object>> changes(DataSource database) {
		return new JdbcTemplate(database).queryForList(
				"SELECT id, author, filename, exectype, dateexecuted FROM databasechangelog ORDER BY orderexecuted");
	}

	static class V7__Lock_tables extends LockTablesMigration {

	}

}
