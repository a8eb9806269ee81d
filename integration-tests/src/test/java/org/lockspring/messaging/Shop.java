package org.lockspring.messaging;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.lockspring.testing.LongTtl;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;

/** The instances of the application in docs/guide/events.md, and their database. */
final class Shop implements AutoCloseable {

	private static final String AUTO_CONFIGURATIONS = "org[.]lockspring[.].*|.*[.](Aop|DataSource|Jackson|"
			+ "DataSourceTransactionManager|JdbcTemplate|Transaction)AutoConfiguration";

	private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";

	private final JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(this.url, "sa", ""));

	private final List<ConfigurableApplicationContext> instances = new ArrayList<>();

	private final AtomicInteger runs = new AtomicInteger();

	private final AtomicReference<Runnable> afterNextWrite = new AtomicReference<>();

	private final CountDownLatch resumed = new CountDownLatch(1);

	Shop() {
		this.jdbc.execute("CREATE TABLE customer AS SELECT 'ann' AS id, 0 AS points");
	}

	/**
	 * Start an instance.
	 * @param library matches the auto-configurations of the messaging library
	 */
	ConfigurableApplicationContext start(String library, List<Class<?>> beans, String... properties) {
		return startWithDefaults(library, beans,
				Stream
					.concat(Stream.of(LongTtl.PROPERTY, "lock.namespace=shop", "lock.efficiency.backend=memory"),
							Stream.of(properties))
					.toArray(String[]::new));
	}

	/** Start an instance that has only the given properties of the library. */
	ConfigurableApplicationContext startWithDefaults(String library, List<Class<?>> beans, String... properties) {
		Class<?>[] automatic = ImportCandidates.load(AutoConfiguration.class, null)
			.getCandidates()
			.stream()
			.filter((name) -> name.matches(AUTO_CONFIGURATIONS) || name.matches(library))
			.map((name) -> ClassUtils.resolveClassName(name, null))
			.toArray(Class<?>[]::new);
		ConfigurableApplicationContext instance = new SpringApplicationBuilder(
				Stream.concat(beans.stream(), Stream.of(Configurations.getClasses(AutoConfigurations.of(automatic))))
					.toArray(Class<?>[]::new))
			.web(WebApplicationType.NONE)
			.initializers((GenericApplicationContext context) -> context.registerBean(JdbcTemplate.class,
					() -> new ObservedJdbc(context.getBean(DataSource.class))))
			.initializers((GenericApplicationContext context) -> AutoConfigurationPackages.register(context,
					Shop.class.getPackageName()))
			.properties("spring.main.banner-mode=off", "spring.application.name=shop",
					"spring.datasource.url=" + this.url, "spring.datasource.username=sa")
			.properties(properties)
			.run();
		this.instances.add(instance);
		return instance;
	}

	JdbcTemplate jdbc() {
		return this.jdbc;
	}

	int points() {
		return this.jdbc.queryForObject("SELECT points FROM customer", Integer.class);
	}

	/** Return how often a listener has written, with or without a commit. */
	int runs() {
		return this.runs.get();
	}

	/** Let the next run wait after its write, and fail when it is resumed. */
	void stallNextRun() {
		this.afterNextWrite.set(() -> {
			try {
				assertThat(this.resumed.await(2, TimeUnit.MINUTES)).isTrue();
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
			throw new IllegalStateException("The stalled run has failed");
		});
	}

	void failStalledRun() {
		this.resumed.countDown();
	}

	@Override
	public void close() {
		failStalledRun();
		this.instances.forEach(ConfigurableApplicationContext::close);
		this.jdbc.execute("SHUTDOWN");
	}

	private final class ObservedJdbc extends JdbcTemplate {

		ObservedJdbc(DataSource dataSource) {
			super(dataSource);
		}

		@Override
		public int update(String sql, Object... arguments) {
			int rows = super.update(sql, arguments);
			if (sql.startsWith("UPDATE customer")) {
				Runnable next = Shop.this.afterNextWrite.getAndSet(null);
				Shop.this.runs.incrementAndGet();
				if (next != null) {
					next.run();
				}
			}
			return rows;
		}

	}

}
