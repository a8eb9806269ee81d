package org.lockspring.autoconfigure;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import net.ttddyy.dsproxy.support.ProxyDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LockMistakes;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

import static org.assertj.core.api.Assertions.assertThat;

/** A decorator, such as that of datasource-micrometer, wraps every data source bean. */
@Tag("extended")
class WrappedPoolTests {

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class, LockAutoConfiguration.class,
				LockAnnotationAutoConfiguration.class))
		.withPropertyValues("spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1",
				"lock.on-mistake=fail");

	private ApplicationContextRunner wrappedWith(UnaryOperator<DataSource> decorator) {
		return this.application
			.withInitializer((context) -> context.getBeanFactory().addBeanPostProcessor(new BeanPostProcessor() {
				@Override
				public Object postProcessAfterInitialization(Object bean, String name) {
					return (bean instanceof DataSource dataSource) ? decorator.apply(dataSource) : bean;
				}
			}));
	}

	private ApplicationContextRunner named(UnaryOperator<DataSource> decorator) {
		return wrappedWith(decorator).withPropertyValues("lock.efficiency.backend=jdbc");
	}

	private static Stream<UnaryOperator<DataSource>> decorators() {
		return Stream.of(ProxyDataSource::new, DelegatingDataSource::new, (pool) -> {
			ProxyFactory subclass = new ProxyFactory(pool);
			subclass.setProxyTargetClass(true);
			return (DataSource) subclass.getProxy();
		});
	}

	@ParameterizedTest
	@MethodSource("decorators")
	void hiddenPoolIsReportedAtStartupWithoutConnecting(UnaryOperator<DataSource> decorator) {
		try (HikariDataSource pool = new HikariDataSource()) {
			pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
			named(decorator).withBean(DataSource.class, () -> pool)
				.withPropertyValues("lock.tables.initialize=never", "lock.correctness.backend=jdbc")
				.run((context) -> {
					assertThat(reports(context)).singleElement()
						.asString()
						.contains("@LockDataSource", "@Bean(defaultCandidate = false)");
					assertThat(pool.isRunning()).isFalse();
				});
		}
	}

	@Test
	void hiddenDruidPoolIsReported() {
		named(ProxyDataSource::new).withPropertyValues("spring.datasource.type=" + DruidDataSource.class.getName())
			.run((context) -> assertThat(reports(context)).hasSize(1));
	}

	@Test
	void fallbackBackendIsReportedOnlyIfItIsUsed() {
		wrappedWith(ProxyDataSource::new).run((context) -> {
			assertThat(reports(context)).isEmpty();
			context.getBean(LockTemplate.class).execute("k", (lease) -> null);
			assertThat(reports(context)).hasSize(1);
		});
		wrappedWith(ProxyDataSource::new).withBean(Shipping.class)
			.run((context) -> assertThat(reports(context)).hasSize(1));
	}

	@Test
	void nothingIsReportedUnlessAWrapperPreventsTheCopy() {
		List.of(named(UnaryOperator.identity()), named(LazyConnectionDataSourceProxy::new),
				named(ProxyDataSource::new).withPropertyValues("spring.datasource.type=org.h2.jdbcx.JdbcDataSource"),
				wrappedWith(ProxyDataSource::new).withPropertyValues("lock.efficiency.backend=memory",
						"lock.correctness.backend=memory"))
			.forEach((each) -> each.withBean(Shipping.class).run((context) -> assertThat(reports(context)).isEmpty()));
	}

	@Test
	void withTheRecipeAFullPoolBlocksNoRenewal() {
		named(ProxyDataSource::new).withUserConfiguration(Recipe.class)
			.withPropertyValues("spring.datasource.hikari.maximum-pool-size=2",
					"spring.datasource.hikari.connection-timeout=250")
			.run((context) -> {
				assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty();
				assertThat(context.getBean("lockDataSource")).isInstanceOf(ProxyDataSource.class);
				DataSource primary = context.getBean("dataSource", DataSource.class);
				try (Connection first = primary.getConnection();
						Connection second = primary.getConnection();
						LockLease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("k"))) {
					lease.extend(Duration.ofMinutes(1));
					assertThat(lease.isValid()).isTrue();
				}
			});
	}

	private static List<String> reports(ApplicationContext context) {
		return LockMistakes.of(context)
			.listWithSuspected()
			.stream()
			.map(LockAssumptions.Result::remedy)
			.filter((remedy) -> remedy.contains("shared-pool"))
			.toList();
	}

	static class Shipping {

		@DistributedLock(key = "order", mode = LockMode.EFFICIENCY)
		public void ship() {
		}

	}

	static class Recipe {

		@Bean(defaultCandidate = false)
		@LockDataSource
		DataSource lockDataSource(DataSourceProperties properties) {
			HikariDataSource pool = properties.initializeDataSourceBuilder().type(HikariDataSource.class).build();
			pool.setMaximumPoolSize(5);
			pool.setConnectionTimeout(5000);
			return pool;
		}

	}

}
