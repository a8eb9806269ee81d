package org.lockspring.autoconfigure;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.alibaba.druid.pool.DruidDataSource;
import com.p6spy.engine.event.JdbcEventListener;
import com.p6spy.engine.spy.P6DataSource;
import com.zaxxer.hikari.HikariDataSource;
import net.ttddyy.dsproxy.support.ProxyDataSource;
import net.ttddyy.dsproxy.support.ProxyDataSourceBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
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
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.IsolationLevelDataSourceAdapter;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.IsolationLevelDataSourceRouter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/** A decorator, such as that of datasource-micrometer, wraps every data source bean. */
@Tag("extended")
class WrappedPoolTests {

	private static final String RECIPE = "@Bean(defaultCandidate = false) @LockDataSource DataSource "
			+ "lockDataSource(DataSourceProperties properties) { return properties.initializeDataSourceBuilder().build(); }";

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class, LockAutoConfiguration.class,
				LockAnnotationAutoConfiguration.class))
		.withPropertyValues("spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1",
				"spring.application.name=shop", "spring.datasource.hikari.maximum-pool-size=2",
				"spring.datasource.hikari.connection-timeout=250");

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

	private static Stream<UnaryOperator<DataSource>> knownWrappers() {
		return Stream.of(ProxyDataSource::new, (pool) -> ProxyDataSourceBuilder.create(pool).buildProxy(),
				WrappedPoolTests::spied, DelegatingDataSource::new, (pool) -> {
					IsolationLevelDataSourceAdapter adapter = new IsolationLevelDataSourceAdapter();
					adapter.setTargetDataSource(pool);
					return adapter;
				}, (pool) -> spied(new ProxyDataSource(new LazyConnectionDataSourceProxy(pool))));
	}

	private static Stream<UnaryOperator<DataSource>> otherWrappers() {
		return Stream.of(OwnWrapper::new, (pool) -> new ProxyDataSource(new OwnWrapper(pool)),
				(pool) -> spied(new OwnWrapper(pool)), (pool) -> new OwnWrapper(new ProxyDataSource(pool)), (pool) -> {
					ProxyFactory subclass = new ProxyFactory(pool);
					subclass.setProxyTargetClass(true);
					return (DataSource) subclass.getProxy();
				});
	}

	/** The default listener would write a log file. */
	private static DataSource spied(DataSource pool) {
		P6DataSource spy = new P6DataSource(pool);
		spy.setJdbcEventListenerFactory(() -> new JdbcEventListener() {
		});
		return spy;
	}

	@ParameterizedTest
	@MethodSource("knownWrappers")
	void fullPoolBeneathAKnownWrapperBlocksNoRenewal(UnaryOperator<DataSource> decorator) {
		wrappedWith(decorator).withBean(Shipping.class).run(WrappedPoolTests::assertLocksWorkWithAFullPool);
	}

	private static void assertLocksWorkWithAFullPool(ApplicationContext context) throws SQLException {
		DataSource primary = context.getBean("dataSource", DataSource.class);
		try (Connection first = primary.getConnection(); Connection second = primary.getConnection()) {
			// A lazy proxy borrows only now
			assertThat(first.isValid(1) && second.isValid(1)).isTrue();
			try (LockLease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("k"))) {
				lease.extend(Duration.ofMinutes(1));
				assertThat(lease.isValid()).isTrue();
			}
		}
		assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty();
	}

	@ParameterizedTest
	@MethodSource("otherWrappers")
	void otherWrapperStopsAnApplicationWithALockedMethod(UnaryOperator<DataSource> decorator) {
		wrappedWith(decorator).withBean(Shipping.class).run((context) -> assertRefused(context.getStartupFailure()));
	}

	private static void assertRefused(Throwable failure) {
		assertThat(failure).isNotNull();
		assertThat(NestedExceptionUtils.getMostSpecificCause(failure))
			.isInstanceOf(InvalidLockDefinitionException.class)
			.hasMessageContainingAll(RECIPE, "add 'jdbc' to lock.intended.shared-pool");
	}

	@Test
	void namedBackendIsRefusedWithoutConnecting() {
		try (HikariDataSource pool = new HikariDataSource()) {
			pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
			named(OwnWrapper::new).withBean(DataSource.class, () -> pool, (bean) -> bean.setDestroyMethodName(""))
				.withPropertyValues("lock.tables.initialize=never")
				.run((context) -> assertRefused(context.getStartupFailure()));
			assertThat(pool.getHikariPoolMXBean()).isNull();
		}
	}

	@Test
	void druidIsCopiedAndRefusedLikeHikariCp() {
		String[] druid = { "spring.datasource.type=" + DruidDataSource.class.getName() };
		named(OwnWrapper::new).withPropertyValues(druid).run((context) -> assertRefused(context.getStartupFailure()));
		named(ProxyDataSource::new).withPropertyValues(druid).run((context) -> {
			DruidDataSource pool = context.getBean(DataSource.class).unwrap(DruidDataSource.class);
			pool.setMaxActive(2);
			pool.setMaxWait(250);
			assertLocksWorkWithAFullPool(context);
		});
	}

	@Test
	void poolThatCannotBeCopiedIsRefusedAndTheRecipeStarts() {
		ApplicationContextRunner shared = this.application
			.withPropertyValues("spring.datasource.type=" + OwnPool.class.getName())
			.withBean(Shipping.class);
		shared.run((context) -> assertRefused(context.getStartupFailure()));
		shared.withUserConfiguration(Recipe.class).run((context) -> {
			context.getBean(Shipping.class).ship();
			assertThat(reports(context)).isEmpty();
		});
	}

	@Test
	void fallbackBackendIsRefusedOnlyIfItIsUsedButThenEachTime() {
		wrappedWith(OwnWrapper::new).run((context) -> {
			assertThat(reports(context)).isEmpty();
			LockTemplate locks = context.getBean(LockTemplate.class);
			for (int i = 0; i < 2; i++) {
				Throwable failure = catchThrowable(() -> locks.execute("k", (lease) -> null));
				assertThat(failure).isInstanceOf(InvalidLockDefinitionException.class);
				assertRefused(failure);
			}
		});
	}

	@Test
	void nothingIsReportedUnlessAPoolIsShared() {
		List.of(named(UnaryOperator.identity()), named(LazyConnectionDataSourceProxy::new),
				named(OwnWrapper::new).withPropertyValues("spring.datasource.type=org.h2.jdbcx.JdbcDataSource"),
				wrappedWith(OwnWrapper::new).withPropertyValues("lock.efficiency.backend=memory",
						"lock.correctness.backend=memory"))
			.forEach((each) -> each.withBean(Shipping.class).run((context) -> assertThat(reports(context)).isEmpty()));
	}

	private static Stream<UnaryOperator<DataSource>> routersWithWrappers() {
		return Stream.of((pool) -> new ProxyDataSource(router(pool)), (pool) -> new OwnWrapper(router(pool)),
				(pool) -> router(new OwnWrapper(pool)));
	}

	private static DataSource router(DataSource target) {
		IsolationLevelDataSourceRouter router = new IsolationLevelDataSourceRouter();
		router.setTargetDataSources(Map.of());
		router.setDefaultTargetDataSource(target);
		router.afterPropertiesSet();
		return router;
	}

	@ParameterizedTest
	@MethodSource("routersWithWrappers")
	void routerThatSharesAPoolGetsOnlyAWarning(UnaryOperator<DataSource> decorator) {
		wrappedWith(decorator).withBean(Shipping.class).run((context) -> {
			context.getBean(Shipping.class).ship();
			assertThat(reports(context)).hasSize(1);
		});
	}

	@ParameterizedTest
	@ValueSource(classes = { Recipe.class, ManualRecipe.class })
	void withTheRecipeOfTheMessageOrTheManualAFullPoolBlocksNoRenewal(Class<?> recipe) {
		wrappedWith(OwnWrapper::new).withUserConfiguration(recipe, Shipping.class)
			.run(WrappedPoolTests::assertLocksWorkWithAFullPool);
	}

	@Test
	void intendedSharingWorks() {
		wrappedWith(OwnWrapper::new).withBean(Shipping.class)
			.withPropertyValues("lock.intended.shared-pool=jdbc")
			.run((context) -> {
				context.getBean(Shipping.class).ship();
				assertThat(reports(context)).isEmpty();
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

	public static class OwnPool extends HikariDataSource {

	}

	static class OwnWrapper extends DelegatingDataSource {

		OwnWrapper(DataSource target) {
			super(target);
		}

	}

	static class Shipping {

		@DistributedLock(key = "order", mode = LockMode.EFFICIENCY)
		public void ship() {
		}

	}

	static class ManualRecipe {

		@Bean(defaultCandidate = false)
		@LockDataSource
		DataSource lockDataSource(DataSourceProperties properties) {
			HikariDataSource pool = properties.initializeDataSourceBuilder().type(HikariDataSource.class).build();
			pool.setMaximumPoolSize(5);
			pool.setConnectionTimeout(5000);
			return pool;
		}

	}

	static class Recipe {

		@Bean(defaultCandidate = false)
		@LockDataSource
		DataSource lockDataSource(DataSourceProperties properties) {
			return properties.initializeDataSourceBuilder().build();
		}

	}

}
