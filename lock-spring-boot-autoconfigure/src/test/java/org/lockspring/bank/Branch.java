package org.lockspring.bank;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.metrics.IMetricsTracker;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockDataSource;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockProblemDetailsAutoConfiguration;
import org.lockspring.bank.Call.Tenant;
import org.lockspring.bank.Outcomes.Outcome;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;

import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.persistence.autoconfigure.EntityScan;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;

/**
 * One instance of the bank: a web application with JPA, open-in-view and default pools.
 */
final class Branch implements AutoCloseable {

	/** HikariCP's default. */
	static final int CONNECTIONS = 10;

	private final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final List<HikariDataSource> pools = new ArrayList<>();

	private final Outcomes outcomes;

	private final ConfigurableApplicationContext context;

	Branch(Map<Tenant, DriverManagerDataSource> databases, List<String> properties, Thief thief, Outcomes outcomes) {
		this.outcomes = outcomes;
		this.context = new SpringApplicationBuilder(Application.class).web(WebApplicationType.SERVLET)
			.initializers((GenericApplicationContext created) -> {
				created.registerBean("dataSource", DataSource.class, () -> routing(databases),
						(definition) -> definition.setPrimary(true));
				created.registerBean("defaultDatabase", DataSource.class, () -> pool(databases.get(Tenant.SOUTH)));
				created.registerBean(Thief.class, () -> thief);
				created.registerBean(Outcomes.class, () -> outcomes);
			})
			.properties("spring.main.banner-mode=off", "server.address=127.0.0.1", "server.port=0",
					"spring.mvc.problemdetails.enabled=true", LongTtl.PROPERTY, "lock.wait-time=20s",
					"logging.level.org.apache.catalina.core=OFF", "logging.level.org.lockspring.web=OFF")
			.properties(properties.toArray(String[]::new))
			.run();
	}

	private DataSource routing(Map<Tenant, DriverManagerDataSource> databases) {
		AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {

			@Override
			protected Object determineCurrentLookupKey() {
				return TenantAspect.current();
			}

		};
		Map<Object, Object> targets = new HashMap<>();
		databases.forEach((tenant, database) -> targets.put(tenant, pool(database)));
		routing.setTargetDataSources(targets);
		routing.setDefaultTargetDataSource(targets.get(Tenant.SOUTH));
		return routing;
	}

	private HikariDataSource pool(DriverManagerDataSource database) {
		HikariDataSource pool = new HikariDataSource();
		pool.setJdbcUrl(database.getUrl());
		pool.setUsername(database.getUsername());
		pool.setPassword(database.getPassword());
		pool.setMetricsTrackerFactory((name, statistics) -> new IMetricsTracker() {

			@Override
			public void recordConnectionTimeout() {
				Branch.this.outcomes.starved(name);
			}

		});
		this.pools.add(pool);
		return pool;
	}

	LockTemplate locks() {
		return this.context.getBean(LockTemplate.class);
	}

	/** Send requests at once, and note their outcomes. */
	CompletableFuture<Void> send(List<Call> calls) {
		this.context.getBean(Teller.class).announce(calls);
		return CompletableFuture.allOf(calls.stream().map(this::send).toArray(CompletableFuture<?>[]::new))
			.thenRun(this.context.getBean(Teller.class)::awaitTasks);
	}

	private CompletableFuture<Void> send(Call call) {
		URI uri = URI.create("http://127.0.0.1:%s/calls/%d"
			.formatted(this.context.getEnvironment().getProperty("local.server.port"), call.id()));
		return this.client
			.sendAsync(HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.noBody()).build(),
					HttpResponse.BodyHandlers.discarding())
			.thenAccept((response) -> this.outcomes.ended(call, switch (response.statusCode()) {
				case 200 -> Outcome.DONE;
				case 409, 503 -> Outcome.REFUSED;
				default -> Outcome.FAILED;
			}));
	}

	@Override
	public void close() {
		this.context.close();
		this.pools.forEach(HikariDataSource::close);
	}

	@ImportAutoConfiguration({ AopAutoConfiguration.class, TomcatServletWebServerAutoConfiguration.class,
			DispatcherServletAutoConfiguration.class, WebMvcAutoConfiguration.class, JacksonAutoConfiguration.class,
			HttpMessageConvertersAutoConfiguration.class, HibernateJpaAutoConfiguration.class,
			TransactionManagerCustomizationAutoConfiguration.class, TransactionAutoConfiguration.class,
			DataRedisAutoConfiguration.class, LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
			LockFencingAutoConfiguration.class, LockProblemDetailsAutoConfiguration.class })
	@Import({ Teller.class, Counter.class, Counter.Vault.class, TenantAspect.class })
	@EntityScan(basePackageClasses = Account.class)
	@EnableAsync
	@EnableMethodSecurity
	@EnableResilientMethods
	static class Application {

		@Configuration(proxyBeanMethods = false)
		@ConditionalOnMissingClass("org.springframework.resilience.annotation.Retryable")
		@EnableRetry
		static class OnSpringBoot3 {

		}

		/** The locks of all tenants are in one table. */
		@Bean
		@LockDataSource
		DataSource lockDataSource(@Qualifier("defaultDatabase") DataSource database) {
			return database;
		}

		@Bean
		SimpleAsyncTaskExecutor taskExecutor() {
			SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor();
			executor.setTaskDecorator(new LeaseTaskDecorator());
			return executor;
		}

	}

}
