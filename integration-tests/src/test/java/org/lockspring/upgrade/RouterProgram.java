package org.lockspring.upgrade;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;

import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/**
 * Applications with a router of a final class, which also chooses the tenant's schema.
 * Each prints the schema of its lock's entry.
 */
final class RouterProgram {

	private RouterProgram() {
	}

	public static void main(String[] arguments) {
		for (boolean lazy : List.of(false, true)) {
			System.out.printf("SEEN %s: %s %s%n", lazy ? "lazy" : "alone", run(lazy),
					run(lazy, "lock.fencing.jdbc.auto-commit=true"));
		}
		System.out.println("ALL RAN");
	}

	private static String run(boolean lazy, String... properties) {
		String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
		DataSource database = new DriverManagerDataSource(url);
		JdbcTemplate jdbc = new JdbcTemplate(database);
		jdbc.execute("CREATE SCHEMA north");
		ResourceDatabasePopulator table = new ResourceDatabasePopulator(
				new ClassPathResource("org/lockspring/jdbc/schema-lock-h2.sql"));
		table.execute(database);
		table.execute(new DriverManagerDataSource(url + ";SCHEMA=NORTH"));
		StringBuilder schemas = new StringBuilder();
		ApplicationContextRunner runner = new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
					LockFencingAutoConfiguration.class))
			.withPropertyValues("lock.namespace=shop", "lock.efficiency.backend=jdbc")
			.withPropertyValues(properties)
			.withBean("router", DataSource.class, () -> new Router(database))
			.withBean(Job.class);
		(lazy ? runner.withUserConfiguration(Lazy.class) : runner).run((context) -> context.getBean(Job.class)
			.run(() -> Stream.of("public", "north")
				.filter((schema) -> !jdbc.queryForList("SELECT * FROM " + schema + ".lock_entry").isEmpty())
				.forEach(schemas::append)));
		return schemas.toString();
	}

	static final class Router extends AbstractRoutingDataSource {

		Router(DataSource database) {
			setTargetDataSources(Map.of("north", database));
		}

		@Override
		protected Object determineCurrentLookupKey() {
			return "north";
		}

		@Override
		public Connection getConnection() throws SQLException {
			Connection connection = super.getConnection();
			connection.setSchema("NORTH");
			return connection;
		}

	}

	static class Lazy {

		@Bean
		@Primary
		DataSource lazy(@Qualifier("router") DataSource router) {
			return new LazyConnectionDataSourceProxy(router);
		}

	}

	static class Job {

		@DistributedLock(key = "job")
		public void run(Runnable work) {
			work.run();
		}

	}

}
