package org.lockspring.upgrade;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;

import javax.sql.DataSource;

import jakarta.annotation.PostConstruct;
import jakarta.annotation.PreDestroy;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.Interceptor;
import org.hibernate.type.Type;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.upgrade.SmallProgram.Backend;
import org.lockspring.upgrade.SmallProgram.Data;
import org.lockspring.upgrade.SmallProgram.Holder;
import org.lockspring.upgrade.SmallProgram.Lock;
import org.lockspring.upgrade.SmallProgram.Option;

import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.autoconfigure.context.LifecycleProperties;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.support.SimpleCacheManager;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.validation.beanvalidation.MethodValidationPostProcessor;

/** The beans and databases of a {@link SmallProgram}. It can start several times. */
final class SmallApplication implements AutoCloseable {

	final Script script = new Script();

	/** The default database, and that of the tenant if there is one. */
	final Map<String, JdbcTemplate> databases = new HashMap<>();

	private final String name = "program-" + UUID.randomUUID();

	private final SmallProgram program;

	SmallApplication(SmallProgram program) {
		this.program = program;
		for (String tenant : program.isRouted() ? List.of("south", "north") : List.of("south")) {
			DataSource database = new DriverManagerDataSource(
					"jdbc:h2:mem:%s-%s;DB_CLOSE_DELAY=-1".formatted(this.name, tenant));
			for (String table : List.of("lock", "fence", "run")) {
				new ResourceDatabasePopulator(new ClassPathResource("org/lockspring/jdbc/schema-" + table + "-h2.sql"))
					.execute(database);
			}
			JdbcTemplate jdbc = new JdbcTemplate(database);
			jdbc.execute("CREATE TABLE account (id INT PRIMARY KEY, balance INT, secret VARCHAR(100))");
			jdbc.execute("INSERT INTO account VALUES (1, 100, '~pin')");
			this.databases.put(tenant, jdbc);
		}
	}

	LockMode mode() {
		return (this.program.lock() == Lock.EFFICIENCY) ? LockMode.EFFICIENCY : LockMode.CORRECTNESS;
	}

	ApplicationContextRunner runner(Class<?> job, Cache cache, String redisPort, boolean failing) {
		String backend = this.program.backend().name().toLowerCase(Locale.ROOT);
		ApplicationContextRunner runner = new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class,
					DataSourceTransactionManagerAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
					TransactionAutoConfiguration.class, LockAutoConfiguration.class,
					LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withPropertyValues("spring.application.name=" + this.name, "lock.ttl=10m",
					"spring.data.redis.host=127.0.0.1", "spring.data.redis.port=" + redisPort,
					"lock.correctness.backend=" + backend,
					"lock.efficiency.backend=" + backend.replace("transaction", "jdbc"))
			.withInitializer((context) -> register((GenericApplicationContext) context, job, cache, failing));
		return (this.program.backend() != Backend.REDIS) ? runner
				: runner.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class));
	}

	private void register(GenericApplicationContext context, Class<?> job, Cache cache, boolean failing) {
		context.registerBean("script", Script.class, () -> this.script);
		context.registerBean(DataSource.class, this::dataSource);
		context.registerBean(SimpleCacheManager.class, () -> {
			SimpleCacheManager manager = new SimpleCacheManager();
			manager.setCaches(List.of(cache));
			return manager;
		});
		// Only the library's grace period is short. Spring waits until its work is done
		context.registerBean(LifecycleProperties.class, () -> {
			LifecycleProperties lifecycle = new LifecycleProperties();
			lifecycle.setTimeoutPerShutdownPhase(
					Duration.ofMillis((this.program.holder() == Holder.NO_LEASE) ? 30_000 : 100));
			return lifecycle;
		});
		this.program.options()
			.stream()
			.flatMap((option) -> beans(option).stream())
			.distinct()
			.forEach(context::registerBean);
		for (SmallProgram.Aspect definition : this.program.aspects()) {
			register(context, Aspects.create(definition, this.script));
		}
		if (this.program.data() != Data.SQL) {
			context.registerBean(Jpa.class, this.program.data());
		}
		context.registerBean("job", job);
		if (this.program.holder() != Holder.NO_LEASE) {
			context.registerBean(Singleton.class, this.program.holder(),
					this.program.isLockedByTransaction() ? LockMode.EFFICIENCY : mode());
		}
		context.registerBean(SmartInitializingSingleton.class, () -> () -> {
			if (failing) {
				throw new ArithmeticException("not started");
			}
		});
	}

	@SuppressWarnings("unchecked") // Spring finds an aspect by the class of its bean
	private static <T> void register(GenericApplicationContext context, T bean) {
		context.registerBean((Class<T>) bean.getClass(), () -> bean);
	}

	private static List<Class<?>> beans(Option option) {
		return switch (option) {
			case PRE_AUTHORIZE, POST_AUTHORIZE -> List.of(Security.class);
			case CACHE_PUT, CACHE_EVICT, CACHEABLE -> List.of(Caching.class);
			case SPRING_RETRY -> List.of(SpringRetry.class);
			case CORE_RETRY -> List.of(CoreRetry.class);
			case CIRCUIT_BREAKER, TIMED -> List.of(RealAspects.class);
			case VALIDATED -> List.of(MethodValidationPostProcessor.class);
			default -> List.of();
		};
	}

	private DataSource dataSource() {
		DataSource south = this.databases.get("south").getDataSource();
		if (!this.program.isRouted()) {
			return south;
		}
		AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {

			@Override
			protected Object determineCurrentLookupKey() {
				return SmallApplication.this.script.tenant.get();
			}

		};
		routing.setDefaultTargetDataSource(south);
		routing.setTargetDataSources(Map.of("north", this.databases.get("north").getDataSource()));
		return routing;
	}

	@Override
	public void close() {
		this.databases.values().forEach((database) -> database.execute("SHUTDOWN"));
	}

	@EnableMethodSecurity
	static class Security {

	}

	@EnableCaching
	static class Caching {

	}

	@EnableRetry
	static class SpringRetry {

	}

	@EnableResilientMethods(proxyTargetClass = true)
	static class CoreRetry {

	}

	static class Jpa {

		private final Data data;

		Jpa(Data data) {
			this.data = data;
		}

		@Bean
		LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
			LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
			factory.setDataSource(dataSource);
			factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
			factory.setManagedTypes(PersistenceManagedTypes.of(Deposits.Account.class.getName()));
			factory.getJpaPropertyMap().put("jakarta.persistence.validation.mode", "none");
			if (this.data != Data.JPA) {
				factory.getJpaPropertyMap()
					.put("hibernate.session_factory.interceptor",
							new Encoding(this.data == Data.JPA_DECODING_INTERCEPTOR));
			}
			return factory;
		}

		@Bean
		@Primary
		EntityManager entities(EntityManagerFactory factory) {
			return SharedEntityManagerCreator.createSharedEntityManager(factory);
		}

		@Bean
		JpaTransactionManager transactionManager(EntityManagerFactory factory) {
			return new JpaTransactionManager(factory);
		}

	}

	/** If it is active, the column {@code secret} has a prefix that the entity lacks. */
	private record Encoding(boolean active) implements Interceptor {

		@Override
		public boolean onLoad(Object entity, Object id, Object[] state, String[] names, Type[] types) {
			int secret = List.of(names).indexOf("secret");
			state[secret] = ((String) state[secret]).substring(this.active ? 1 : 0);
			return this.active;
		}

		@Override
		public boolean onFlushDirty(Object entity, Object id, Object[] state, Object[] old, String[] names,
				Type[] types) {
			int secret = List.of(names).indexOf("secret");
			state[secret] = (this.active ? "~" : "") + state[secret];
			return this.active;
		}

	}

	/** Holds a lease for as long as the application runs. */
	static class Singleton implements SmartLifecycle {

		private final Holder holder;

		private final LockMode mode;

		private final LockTemplate locks;

		private LockLease lease;

		private boolean running;

		Singleton(Holder holder, LockMode mode, LockTemplate locks) {
			this.holder = holder;
			this.mode = mode;
			this.locks = locks;
		}

		@PostConstruct
		void acquire() {
			this.lease = this.locks.acquireDetached(LockRequest.of("singleton").withMode(this.mode));
		}

		@Override
		public void start() {
			this.running = true;
		}

		@Override
		public void stop() {
			this.running = false;
			if (this.holder == Holder.CLOSED_ON_STOP) {
				this.lease.close();
			}
		}

		@Override
		public boolean isRunning() {
			return this.running;
		}

		/** After the library has stopped, and before the connection factories do. */
		@Override
		public int getPhase() {
			return 100;
		}

		@PreDestroy
		void close() {
			if (this.holder != Holder.NEVER_CLOSED) {
				this.lease.close();
			}
		}

	}

}
