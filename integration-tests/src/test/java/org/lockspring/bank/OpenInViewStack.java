package org.lockspring.bank;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockDataSource;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockProblemDetailsAutoConfiguration;
import org.lockspring.bank.Call.Tenant;

import org.springframework.beans.factory.annotation.Qualifier;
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
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.retry.annotation.EnableRetry;

/** JPA with open-in-view, Spring's router, HikariCP and Lettuce. */
final class OpenInViewStack implements Stack {

	private static final ThreadLocal<Tenant> current = new ThreadLocal<>();

	private final List<HikariDataSource> pools = new ArrayList<>();

	private final String platform;

	OpenInViewStack(String platform) {
		this.platform = platform;
	}

	@Override
	public String platform() {
		return this.platform;
	}

	@Override
	public SpringApplicationBuilder application(Map<Tenant, DriverManagerDataSource> databases, Outcomes outcomes) {
		return new SpringApplicationBuilder(Application.class).initializers((GenericApplicationContext created) -> {
			created.registerBean("dataSource", DataSource.class, () -> routing(databases, outcomes),
					(definition) -> definition.setPrimary(true));
			created.registerBean("defaultDatabase", DataSource.class,
					() -> pool(databases.get(Tenant.SOUTH), outcomes));
		});
	}

	private DataSource routing(Map<Tenant, DriverManagerDataSource> databases, Outcomes outcomes) {
		AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {

			@Override
			protected Object determineCurrentLookupKey() {
				return current.get();
			}

		};
		Map<Object, Object> targets = new HashMap<>();
		databases.forEach((tenant, database) -> targets.put(tenant, pool(database, outcomes)));
		routing.setTargetDataSources(targets);
		routing.setDefaultTargetDataSource(targets.get(Tenant.SOUTH));
		return routing;
	}

	private DataSource pool(DriverManagerDataSource database, Outcomes outcomes) {
		HikariDataSource pool = Pools.of(database, outcomes);
		this.pools.add(pool);
		return pool;
	}

	@Override
	public Scope choose(Tenant tenant) {
		Tenant before = current.get();
		current.set(tenant);
		return () -> current.set(before);
	}

	@Override
	public void close() {
		this.pools.forEach(HikariDataSource::close);
	}

	@ImportAutoConfiguration({ AopAutoConfiguration.class, TomcatServletWebServerAutoConfiguration.class,
			DispatcherServletAutoConfiguration.class, WebMvcAutoConfiguration.class, JacksonAutoConfiguration.class,
			HttpMessageConvertersAutoConfiguration.class, HibernateJpaAutoConfiguration.class,
			TransactionManagerCustomizationAutoConfiguration.class, TransactionAutoConfiguration.class,
			DataRedisAutoConfiguration.class, LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
			LockFencingAutoConfiguration.class, LockProblemDetailsAutoConfiguration.class })
	@Import(JpaLedger.class)
	@EntityScan(basePackageClasses = Account.class)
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

	}

}
