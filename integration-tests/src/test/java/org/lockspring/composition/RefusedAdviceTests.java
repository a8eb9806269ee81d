package org.lockspring.composition;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.Consumer;

import javax.sql.DataSource;

import com.baomidou.dynamic.datasource.toolkit.DynamicDataSourceContextHolder;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.github.resilience4j.circuitbreaker.annotation.CircuitBreaker;
import io.micrometer.core.annotation.Timed;
import io.micrometer.core.instrument.MeterRegistry;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.AfterReturning;
import org.aspectj.lang.annotation.AfterThrowing;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Before;
import org.hibernate.cfg.MultiTenancySettings;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;
import org.lockspring.upgrade.RealAspects;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.hibernate.autoconfigure.HibernatePropertiesCustomizer;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** What aspects see of a call that is a duplicate, or finds its lock busy. */
@Tag("extended")
@UsesServer("h2")
class RefusedAdviceTests {

	/** All methods take their key from the test. */
	private static final String[] SHARED_KEYS = { "lock.intended.shared-once-key=*",
			"lock.intended.once-with-duration=*" };

	@SuppressWarnings("UnnecessaryLambda") // shorter than a method reference
	private static final Runnable NOTHING = () -> {
	};

	private static final Map<Setup, AnnotationConfigApplicationContext> applications = new EnumMap<>(Setup.class);

	/** What the aspects and the work have done. */
	private static final List<String> seen = new CopyOnWriteArrayList<>();

	private final String key = UUID.randomUUID().toString();

	@AfterEach
	void forget() {
		seen.clear();
		DynamicDataSourceContextHolder.clear();
	}

	@AfterAll
	static void close() {
		applications.values().forEach(AnnotationConfigApplicationContext::close);
		applications.clear();
	}

	@ParameterizedTest
	@EnumSource
	void halfOpenBreakerKeepsItsTrialCall(Setup setup) {
		Jobs jobs = setup.bean(Jobs.class);
		var breaker = setup.bean(CircuitBreakerRegistry.class).circuitBreaker("jobs");
		jobs.guardedOrSkip(this.key, NOTHING);
		List<Runnable> refusals = refusals(setup, jobs::guardedOrSkip, jobs::guardedOrThrow);
		for (int i = 0; i < refusals.size(); i++) {
			breaker.transitionToOpenState();
			breaker.transitionToHalfOpenState();
			refusals.get(i).run();
			// It counts an exception that the caller gets too, and tries again later
			if ((i == 1 && setup.routes) || (i == 3 && setup.locksLate())) {
				assertThat(breaker.getState()).hasToString("OPEN");
				breaker.transitionToHalfOpenState();
			}
			assertThat(jobs.guardedOrThrow(this.key + i, NOTHING)).as("after refusal %d", i).isEqualTo("done");
		}
	}

	@ParameterizedTest
	@EnumSource
	void tenantDoesNotStayOnTheThread(Setup setup) {
		Jobs jobs = setup.bean(Jobs.class);
		jobs.tenantOrSkip(this.key, NOTHING);
		for (Runnable refusal : refusals(setup, jobs::tenantOrSkip, jobs::tenantOrThrow)) {
			refusal.run();
			assertThat(ThreadDataSources.tenant()).isNull();
		}
	}

	@ParameterizedTest
	@EnumSource
	void timerRecordsOnlyWhatTheCallerSees(Setup setup) {
		Jobs jobs = setup.bean(Jobs.class);
		jobs.timedOrSkip(this.key, NOTHING);
		refusals(setup, jobs::timedOrSkip, jobs::timedOrThrow).forEach(Runnable::run);
		MeterRegistry meters = setup.bean(MeterRegistry.class);
		assertThat(meters.find("jobs").tag("method", "timedOrSkip").timers()).singleElement().satisfies((timer) -> {
			assertThat(timer.getId().getTag("exception")).isEqualTo("none");
			assertThat(timer.count()).isEqualTo(1 + (setup.routes ? 1 : 0) + (setup.locksLate() ? 1 : 0));
		});
		assertThat(meters.find("jobs").tag("method", "timedOrThrow").timers())
			.extracting((timer) -> timer.getId().getTag("exception"))
			.isSubsetOf("WorkAlreadyDoneException", "LockNotAcquiredException");
	}

	@ParameterizedTest
	@EnumSource
	void eachRunSendsOneMail(Setup setup) {
		Jobs jobs = setup.bean(Jobs.class);
		jobs.mailedOrSkip(this.key, NOTHING);
		jobs.mailedOrThrow(this.key, NOTHING);
		refusals(setup, jobs::mailedOrSkip, jobs::mailedOrThrow).forEach(Runnable::run);
		assertThat(seen).filteredOn("mail after"::equals).hasSize(2);
		assertThat(seen).filteredOn("mail around"::equals).hasSize(!setup.routes ? 2 : setup.locksLate() ? 4 : 3);
	}

	@ParameterizedTest
	@EnumSource(names = { "LEASE", "TRANSACTION" })
	void duplicateStartsNoAspectUnlessItsQueryWouldTakeTheCallersSnapshot(Setup setup) {
		Jobs jobs = setup.bean(Jobs.class);
		jobs.mailedOrSkip(this.key, NOTHING);
		seen.clear();
		TransactionTemplate caller = new TransactionTemplate(setup.bean(PlatformTransactionManager.class));
		jobs.mailedOrSkip(this.key, NOTHING);
		caller.executeWithoutResult((open) -> jobs.mailedOrSkip(this.key, NOTHING));
		assertThat(seen).isEmpty();
		caller.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
		caller.executeWithoutResult((open) -> jobs.mailedOrSkip(this.key, NOTHING));
		assertThat(seen).containsExactly("started");
	}

	@ParameterizedTest
	@EnumSource
	void cacheAnswersADuplicateAndStoresNoSkippedResult(Setup setup) {
		Jobs jobs = setup.bean(Jobs.class);
		Cache cache = setup.bean(CacheManager.class).getCache("jobs");
		jobs.cachedOrSkip(this.key, NOTHING);
		assertThat(jobs.cachedOrThrow(this.key, NOTHING)).isEqualTo("done");
		cache.clear();
		refusals(setup, jobs::cachedOrSkip, jobs::cachedOrThrow).forEach(Runnable::run);
		assertThat((Map<?, ?>) cache.getNativeCache()).isEmpty();
	}

	@ParameterizedTest
	@EnumSource(names = { "ROUTED_LEASE", "ROUTED_TRANSACTION" })
	void loopRepeatsOnlyTheTenantThatHasFailed(Setup setup) {
		Jobs jobs = setup.bean(Jobs.class);
		for (String failing : List.of("north", "south")) {
			seen.clear();
			String round = this.key + failing;
			assertThatIllegalStateException().isThrownBy(() -> jobs.loopedOrSkip(round, failingFor(failing)));
			assertThatIllegalStateException().isThrownBy(() -> jobs.loopedOrSkip(round, failingFor(failing)));
			assertThat(jobs.loopedOrSkip(round, failingFor("nobody"))).contains(failing + "=done", "=null");
			assertThat(jobs.loopedOrSkip(round, failingFor("nobody"))).isNull();
			assertThat(seen).containsExactlyInAnyOrder("south", "north");
		}
	}

	/** A listener's message would be acknowledged. */
	@ParameterizedTest
	@EnumSource(names = { "ROUTED_LEASE", "ROUTED_TRANSACTION" })
	void duplicateOfOneTenantDoesNotHideTheFailureOfAnother(Setup setup) {
		Jobs jobs = setup.bean(Jobs.class);
		for (String failing : List.of("north", "north", "south", "south")) {
			assertThatIllegalStateException()
				.isThrownBy(() -> jobs.loopedOrThrow(this.key + failing, failingFor(failing)));
		}
		jobs.loopedOrThrow(this.key, NOTHING);
		assertThat(Wallets.reports(applications.get(setup)))
			.filteredOn((report) -> report.contains("several databases"))
			.singleElement()
			.asString()
			.contains("loopedOrThrow");
	}

	@Test
	void unwindingReportsALoopAndLeavesOtherAdviceIntact() {
		Wallets.application("memory", Jobs.class, RealAspects.class, Tenant.class, EachTenant.class)
			.withPropertyValues(SHARED_KEYS)
			.withPropertyValues("lock.annotation.unwindAspects=on")
			.withBean(DataSource.class, () -> ThreadDataSources.dynamic(database(), database()))
			.run((context) -> {
				Jobs jobs = context.getBean(Jobs.class);
				jobs.loopedOrSkip(this.key, NOTHING);
				assertThat(Wallets.reports(context)).anyMatch((report) -> report.contains("unwind-aspects"));
				assertThat(jobs.tenantOrSkip(this.key, NOTHING)).isNull();
				assertThat(ThreadDataSources.tenant()).isNull();
				var breaker = context.getBean(CircuitBreakerRegistry.class).circuitBreaker("jobs");
				breaker.transitionToOpenState();
				breaker.transitionToHalfOpenState();
				assertThat(jobs.guardedOrSkip(this.key, NOTHING)).isNull();
				assertThat(breaker.getState()).hasToString("CLOSED");
			});
	}

	@Test
	void runInTheDefaultSchemaIsNoDuplicateInTheSchemaOfAnAspect() {
		Wallets.application("memory", Jobs.class, Schemas.class)
			.withPropertyValues(SHARED_KEYS)
			.withBean(DataSource.class, RefusedAdviceTests::database)
			.run((context) -> {
				Jobs jobs = context.getBean(Jobs.class);
				jobs.timedOrSkip(this.key, NOTHING);
				assertThat(jobs.timedOrSkip(this.key, NOTHING)).isNull();
				context.getBean(JdbcTemplate.class).execute("""
						CREATE SCHEMA north; SET SCHEMA north;
						RUNSCRIPT FROM 'classpath:org/lockspring/jdbc/schema-fence-h2.sql';
						RUNSCRIPT FROM 'classpath:org/lockspring/jdbc/schema-run-h2.sql'""");
				context.getBean(Schemas.class).schema = "north";
				assertThat(jobs.timedOrSkip(this.key, NOTHING)).isEqualTo("done");
			});
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void duplicateIsFoundEarlyUnlessHibernateChoosesTheDatabase(boolean chooses) {
		DataSource south = database();
		Wallets.application("memory", Jobs.class, AroundMail.class)
			.withPropertyValues(SHARED_KEYS)
			.withConfiguration(AutoConfigurations.of(HibernateJpaAutoConfiguration.class))
			.withBean(DataSource.class, () -> south)
			.withBean(PersistenceManagedTypes.class,
					() -> PersistenceManagedTypes.of(TenantResolverTests.Invoice.class.getName()))
			.withBean(HibernatePropertiesCustomizer.class, () -> (properties) -> {
				properties.put(MultiTenancySettings.MULTI_TENANT_IDENTIFIER_RESOLVER,
						new TenantResolverTests.Resolver());
				if (chooses) {
					properties.put(MultiTenancySettings.MULTI_TENANT_CONNECTION_PROVIDER, new Connections(south));
				}
			})
			.run((context) -> {
				Jobs jobs = context.getBean(Jobs.class);
				jobs.cachedOrSkip(this.key, NOTHING);
				assertThat(ThreadDataSources.as("north", () -> jobs.cachedOrSkip(this.key, NOTHING)))
					.isEqualTo(chooses ? "done" : null);
				assertThat(seen).filteredOn("started"::equals).hasSize(chooses ? 2 : 1);
			});
	}

	/** Return a skipped and a failing duplicate, and the same for a busy lock. */
	private List<Runnable> refusals(Setup setup, BiFunction<String, Runnable, String> skipping,
			BiFunction<String, Runnable, String> throwing) {
		return List.of(() -> assertThat(skipping.apply(this.key, NOTHING)).isNull(),
				() -> assertThatExceptionOfType(WorkAlreadyDoneException.class)
					.isThrownBy(() -> assertThat(throwing.apply(this.key, NOTHING)).isNull()),
				() -> whileBusy(setup, (busy) -> assertThat(skipping.apply(busy, NOTHING)).isNull()),
				() -> whileBusy(setup, (busy) -> assertThatExceptionOfType(LockNotAcquiredException.class)
					.isThrownBy(() -> assertThat(throwing.apply(busy, NOTHING)).isNull())));
	}

	private static void whileBusy(Setup setup, Consumer<String> call) {
		String busy = UUID.randomUUID().toString();
		CompletableFuture<Boolean> held = new CompletableFuture<>();
		CompletableFuture<Boolean> end = new CompletableFuture<>();
		LockTemplate locks = setup.bean(LockTemplate.class);
		CompletableFuture<Boolean> rival = CompletableFuture.supplyAsync(() -> locks
			.execute(LockRequest.of(busy).withMode(LockMode.CORRECTNESS), (lease) -> held.complete(true) && end.join()),
				new SimpleAsyncTaskExecutor());
		CompletableFuture.anyOf(held, rival).join();
		try {
			call.accept(busy);
		}
		finally {
			end.complete(true);
			rival.join();
		}
	}

	private static Runnable failingFor(String tenant) {
		return () -> {
			Assert.state(!tenant.equals(ThreadDataSources.tenant()), "failed");
			seen.add(ThreadDataSources.tenant());
		};
	}

	private static DataSource database() {
		return ThreadDataSources.database("lock", "fence", "run");
	}

	enum Setup {

		LEASE("memory", false), TRANSACTION("transaction", false), ROUTED_LEASE("memory", true),
		ROUTED_TRANSACTION("transaction", true);

		private final String backend;

		private final boolean routes;

		Setup(String backend, boolean routes) {
			this.backend = backend;
			this.routes = routes;
		}

		boolean locksLate() {
			return this.backend.equals("transaction");
		}

		<T> T bean(Class<T> type) {
			return applications.computeIfAbsent(this, Setup::start).getBean(type);
		}

		private AnnotationConfigApplicationContext start() {
			AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
			TestPropertyValues
				.of(LongTtl.PROPERTY, "lock.efficiency.backend=memory", "lock.correctness.backend=" + this.backend)
				.and(SHARED_KEYS)
				.applyTo(context);
			context.registerBean(DataSource.class,
					() -> this.routes ? ThreadDataSources.dynamic(database(), database()) : database());
			context.register(Caching.class, Jobs.class, RealAspects.class, Tenant.class, EachTenant.class,
					AfterMail.class, AroundMail.class);
			context.register(Configurations.getClasses(Wallets.CONFIGURATION));
			context.refresh();
			return context;
		}

	}

	static class Jobs {

		@CircuitBreaker(name = "jobs", fallbackMethod = "fallback")
		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		public String guardedOrSkip(String key, Runnable work) {
			work.run();
			return "done";
		}

		@CircuitBreaker(name = "jobs", fallbackMethod = "fallback")
		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "forever")
		public String guardedOrThrow(String key, Runnable work) {
			work.run();
			return "done";
		}

		public String fallback(Exception failure) {
			return "fallback";
		}

		@Timed("jobs")
		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		public String timedOrSkip(String key, Runnable work) {
			work.run();
			return "done";
		}

		@Timed("jobs")
		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "forever")
		public String timedOrThrow(String key, Runnable work) {
			work.run();
			return "done";
		}

		@Cacheable(cacheNames = "jobs", key = "#key")
		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		public String cachedOrSkip(String key, Runnable work) {
			work.run();
			return "done";
		}

		@Cacheable(cacheNames = "jobs", key = "#key")
		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "forever")
		public String cachedOrThrow(String key, Runnable work) {
			work.run();
			return "done";
		}

		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		public String tenantOrSkip(String key, Runnable work) {
			work.run();
			return "done";
		}

		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "forever")
		public String tenantOrThrow(String key, Runnable work) {
			work.run();
			return "done";
		}

		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		public String loopedOrSkip(String key, Runnable work) {
			work.run();
			return "done";
		}

		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "forever")
		public String loopedOrThrow(String key, Runnable work) {
			work.run();
			return "done";
		}

		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "3000d", onBusy = OnBusy.SKIP)
		public String mailedOrSkip(String key, Runnable work) {
			work.run();
			return "done";
		}

		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "forever")
		public String mailedOrThrow(String key, Runnable work) {
			work.run();
			return "done";
		}

	}

	@Aspect
	static class Tenant {

		private static final String JOBS = "execution(* *..RefusedAdviceTests.Jobs.tenant*(..))";

		@Before(JOBS)
		void choose() {
			DynamicDataSourceContextHolder.push("south");
		}

		@AfterReturning(JOBS)
		void clear() {
			DynamicDataSourceContextHolder.poll();
		}

		@AfterThrowing(pointcut = JOBS, throwing = "failure")
		void clearAfter(Exception failure) {
			clear();
		}

	}

	/** Serves all tenants, and then throws the last exception. */
	@Aspect
	static class EachTenant {

		@Around("execution(* *..RefusedAdviceTests.Jobs.looped*(..))")
		Object loop(ProceedingJoinPoint method) throws Throwable {
			List<String> results = new ArrayList<>();
			Exception failure = null;
			for (String tenant : List.of("south", "north")) {
				DynamicDataSourceContextHolder.push(tenant);
				try {
					results.add(tenant + "=" + method.proceed());
				}
				catch (Exception ex) {
					failure = ex;
				}
				finally {
					DynamicDataSourceContextHolder.poll();
				}
			}
			if (failure != null) {
				throw failure;
			}
			return results.toString();
		}

	}

	@Aspect
	static class Schemas {

		@Autowired
		private PlatformTransactionManager transactions;

		@Autowired
		private JdbcTemplate jdbc;

		private String schema = "public";

		@Around("execution(* *..RefusedAdviceTests.Jobs.*(..))")
		Object select(ProceedingJoinPoint method) throws Throwable {
			TransactionStatus open = this.transactions.getTransaction(null);
			try {
				this.jdbc.execute("SET SCHEMA " + this.schema);
				return method.proceed();
			}
			finally {
				this.transactions.commit(open);
			}
		}

	}

	@SuppressWarnings("serial")
	static class Connections extends AbstractDataSourceBasedMultiTenantConnectionProviderImpl<String> {

		private final DataSource south;

		private final DataSource north = database();

		Connections(DataSource south) {
			this.south = south;
		}

		@Override
		protected DataSource selectAnyDataSource() {
			return this.south;
		}

		@Override
		protected DataSource selectDataSource(String tenant) {
			return (ThreadDataSources.tenant() != null) ? this.north : this.south;
		}

	}

	@Aspect
	static class AfterMail {

		@AfterReturning("execution(* *..RefusedAdviceTests.Jobs.mailed*(..))")
		void send() {
			seen.add("mail after");
		}

	}

	@Aspect
	static class AroundMail {

		@Around("execution(* *..RefusedAdviceTests.Jobs.mailed*(..)) || execution(* *..RefusedAdviceTests.Jobs.cached*(..))")
		Object send(ProceedingJoinPoint method) throws Throwable {
			seen.add("started");
			Object result = method.proceed();
			seen.add("mail around");
			return result;
		}

	}

	@EnableCaching(order = 0)
	static class Caching {

		@Bean
		CacheManager cacheManager() {
			return new ConcurrentMapCacheManager();
		}

	}

}
