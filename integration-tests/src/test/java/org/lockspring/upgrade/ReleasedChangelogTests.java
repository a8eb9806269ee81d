package org.lockspring.upgrade;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;

import javax.sql.DataSource;

import liquibase.integration.spring.SpringLiquibase;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.lockspring.testing.UsesServer;

import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/** The history that Liquibase has stored with the changelog of a release. */
@Tag("slow")
@Tag("releases")
@UsesServer("h2")
class ReleasedChangelogTests {

	static final List<Release> WITH_CHANGELOG = Release.since(5);

	@ParameterizedTest
	@FieldSource("WITH_CHANGELOG")
	void currentChangelogRecognizesTheStoredChanges(Release release) throws Exception {
		DataSource database = new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
		List<Map<String, Object>> stored = migrate(database, release.jar());
		assertThat(stored).hasSize(3);
		assertThat(migrate(database, Release.CURRENT)).isEqualTo(stored);
	}

	private static List<Map<String, Object>> migrate(DataSource database, Path library) throws Exception {
		try (URLClassLoader resources = new URLClassLoader(new URL[] { library.toUri().toURL() }, null)) {
			SpringLiquibase liquibase = new SpringLiquibase();
			liquibase.setDataSource(database);
			liquibase.setResourceLoader(new DefaultResourceLoader(resources));
			liquibase.setChangeLog("classpath:org/lockspring/jdbc/changelog.xml");
			liquibase.setAnalyticsEnabled(false);
			liquibase.afterPropertiesSet();
		}
		return new JdbcTemplate(database)
			.queryForList("SELECT id, author, filename, exectype FROM databasechangelog ORDER BY orderexecuted");
	}

}
