package org.lockspring.composition;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;

import javax.sql.DataSource;

import com.baomidou.dynamic.datasource.toolkit.DynamicDataSourceContextHolder;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.constraints.AssertTrue;
import org.aopalliance.intercept.MethodInterceptor;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.AfterReturning;
import org.aspectj.lang.annotation.AfterThrowing;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRun;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.internal.transaction.JdbcRunStore;
import org.lockspring.once.LockRuns;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.PausingCache;
import org.lockspring.testing.UsesServer;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.support.SimpleCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Retryable;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.prepost.PostAuthorize;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.Assert;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.MethodValidationPostProcessor;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/** The application's advice and the library's transaction agree on what has happened. */
@Tag("extended")
@UsesServer("h2")
class AdviceOutcomeTests {

	private static final String ONCE = "forever";

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void deniedResultIsRolledBackAndTheEntitledCallerSucceeds(String backend) {
		Wallets.application(backend, Payouts.class, Security.class).run((context) -> {
			Payouts payouts = context.getBean(Payouts.class);
			assertThatExceptionOfType(AccessDeniedException.class).isThrownBy(() -> payouts.pay(true, false));
			assertThat(context.getBean(Wallets.class).balance()).isEqualTo(100);
			payouts.pay(true, true);
			assertThat(context.getBean(Wallets.class).balance()).isEqualTo(101);
			assertThatExceptionOfType(AccessDeniedException.class).as("the check of the caller still comes first")
				.isThrownBy(() -> payouts.pay(false, true));
		});
	}

	@Test
	void deniedResultIsRolledBackInTheDatabaseThatALaterAspectChooses() {
		DataSource north = ThreadDataSources.database("lock", "fence", "run");
		withTenant(north, "transaction", Payouts.class, Security.class, Tenant.class).run((context) -> {
			Payouts payouts = context.getBean(Payouts.class);
			assertThatExceptionOfType(AccessDeniedException.class).isThrownBy(() -> payouts.pay(true, false));
			assertThat(balance(north)).isEqualTo(100);
			payouts.pay(true, true);
			assertThat(balance(north)).isEqualTo(101);
		});
	}

	@Test
	void deniedResultThatHasCommittedKeepsItsSubmission() {
		Wallets.application("memory", Orders.class, Security.class).run((context) -> {
			RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(new MockHttpServletRequest()));
			try {
				Orders orders = context.getBean(Orders.class);
				assertThatExceptionOfType(AccessDeniedException.class).isThrownBy(() -> orders.place("book"));
				assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> orders.place("book"));
			}
			finally {
				RequestContextHolder.resetRequestAttributes();
			}
		});
	}

	@Test
	void invalidResultIsRolledBackAndAnInvalidArgumentSparesTheCallersTransaction() {
		Wallets.application("memory", Checked.class, MethodValidationPostProcessor.class).run((context) -> {
			Checked checked = context.getBean(Checked.class);
			Wallets wallets = context.getBean(Wallets.class);
			assertThatExceptionOfType(ConstraintViolationException.class)
				.isThrownBy(() -> checked.result(() -> wallets.add(1)));
			wallets.inTransaction(() -> {
				assertThatExceptionOfType(ConstraintViolationException.class).isThrownBy(() -> checked.argument(false));
				wallets.add(10);
			});
			assertThat(wallets.balance()).isEqualTo(110);
		});
	}

	@Test
	void cacheAgreesWithTheTransactionThatHoldsTheLock() {
		Wallets.application("transaction", Balances.class, Caching.class, Unordered.class).run((context) -> {
			Balances balances = context.getBean(Balances.class);
			Wallets wallets = context.getBean(Wallets.class);
			PausingCache cache = (PausingCache) context.getBean(CacheManager.class).getCache("balances");
			cache.beforeNextPut(() -> assertThat(CompletableFuture
				.supplyAsync(() -> catchThrowable(() -> balances.put(() -> 0)), new SimpleAsyncTaskExecutor())
				.join()).as("a rival, before the result is cached").isInstanceOf(LockNotAcquiredException.class));
			balances.put(() -> 101);
			assertThat(cache.get("wallet", Integer.class)).isEqualTo(101);

			assertThatIllegalStateException().isThrownBy(() -> balances.put(() -> {
				wallets.add(1);
				beforeCommit(() -> Assert.state(false, "not committed"));
				return 102;
			}));
			assertThat(cache.get("wallet")).as("a value that was rolled back").isNull();

			balances.evict(() -> beforeCommit(() -> cache.put("wallet", 100)));
			assertThat(cache.get("wallet")).as("the old value of a reader").isNull();

			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@Test
	void cacheOutsideOfTheTransactionThatHoldsTheLockStopsTheStart() {
		Wallets.application("transaction", LateBalances.class, Caching.class, Unordered.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("LateBalances#put", "cached after its transaction",
						"@Order(Ordered.LOWEST_PRECEDENCE - 1)"));

		Wallets.application("transaction", LateBalances.class, Caching.class, Early.class).run((context) -> {
			PausingCache cache = (PausingCache) context.getBean(CacheManager.class).getCache("balances");
			List<Boolean> locked = new ArrayList<>();
			cache.beforeNextPut(() -> locked.add(CurrentLock.isHeld("wallet")));
			context.getBean(LateBalances.class).put();
			assertThat(locked).containsExactly(true);
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void adviceTakesNoDuplicateForARunOrAFailure(String backend) {
		Wallets.application(backend, Jobs.class, Mail.class, Swallowing.class, Unordered.class).run((context) -> {
			Jobs jobs = context.getBean(Jobs.class);
			assertThat(jobs.skipping()).isEqualTo("done");
			assertThat(jobs.skipping()).isNull();
			assertThat(jobs.skipping()).isNull();
			assertThat(jobs.throwing()).isEqualTo("done");
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(jobs::throwing);
			assertThat(context.getBean(Mail.class).sent()).containsExactly("success", "success");
			assertThat(context.getBean(Unordered.class).returned).hasValue(2);
		});
	}

	@Test
	void attemptsOfACallAreOneRunThatIsNotRepeated() {
		Wallets.application("memory", Letters.class).run((context) -> {
			AtomicInteger attempts = new AtomicInteger();
			Runnable work = () -> Assert.state(attempts.incrementAndGet() == 2, "not yet");
			context.getBean(Letters.class).send(work);
			await()
				.untilAsserted(() -> assertThat(context.getBean(LockRuns.class).list(10)).extracting(LockRun::outcome)
					.containsExactly(LockRun.Outcome.COMMITTED));
			assertThatExceptionOfType(WorkAlreadyDoneException.class)
				.isThrownBy(() -> context.getBean(Letters.class).send(work));
			assertThat(attempts).hasValue(2);
		});
	}

	@Test
	void retryAfterAFailureOfAdviceDoesNotRepeatCommittedWork() {
		Wallets.application("memory", Letters.class, BrokenMail.class).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			assertThatExceptionOfType(WorkAlreadyDoneException.class)
				.isThrownBy(() -> context.getBean(Letters.class).bill(() -> wallets.add(1)));
			assertThat(wallets.balance()).isEqualTo(101);
		});
	}

	@Test
	void adviceThatLoopsOverDatabasesRepeatsOnlyItsOwnRun() {
		DataSource north = ThreadDataSources.database("lock", "fence", "run");
		withTenant(north, "memory", Rounds.class, EachTenant.class, StoppedClock.class).run((context) -> {
			Rounds rounds = context.getBean(Rounds.class);
			rounds.run("first", List.of("north", "north"));
			assertThat(balance(north)).isEqualTo(102);
			context.getBean(StoppedClock.class).tick();
			rounds.run("first", List.of("south", "north"));
			assertThat(balance(north)).as("the run of an earlier call").isEqualTo(102);
			rounds.run("second", List.of("south", "north"));
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	private static ApplicationContextRunner withTenant(DataSource north, String backend, Class<?>... beans) {
		return Wallets.application(backend, beans)
			.withBean(DataSource.class,
					() -> ThreadDataSources.dynamic(ThreadDataSources.database("lock", "fence", "run"), north));
	}

	private static int balance(DataSource database) {
		return new JdbcTemplate(database).queryForObject("SELECT balance FROM wallet", Integer.class);
	}

	private static void beforeCommit(Runnable work) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void beforeCommit(boolean readOnly) {
				work.run();
			}

		});
	}

	private static Object proceedAs(String tenant, ProceedingJoinPoint method) throws Throwable {
		DynamicDataSourceContextHolder.push(tenant);
		try {
			return method.proceed();
		}
		finally {
			DynamicDataSourceContextHolder.poll();
		}
	}

	static class Payouts {

		@Autowired
		private Wallets wallets;

		@PreAuthorize("#known")
		@PostAuthorize("returnObject")
		@Transactional
		@DistributedLock(key = "payout", mode = LockMode.CORRECTNESS, once = ONCE)
		public boolean pay(boolean known, boolean entitled) {
			this.wallets.add(1);
			return entitled;
		}

	}

	static class Orders {

		@PostAuthorize("false")
		@Transactional
		@RejectDuplicates(within = "5m")
		public void place(String item) {
		}

	}

	@Validated
	static class Checked {

		@AssertTrue
		@DistributedLock(key = "result", mode = LockMode.CORRECTNESS, once = ONCE)
		public boolean result(Runnable work) {
			work.run();
			return false;
		}

		@DistributedLock(key = "argument", mode = LockMode.CORRECTNESS, once = ONCE)
		public void argument(@AssertTrue boolean valid) {
		}

	}

	static class Balances {

		@CachePut(cacheNames = "balances", key = "'wallet'")
		@Transactional
		@DistributedLock(key = "wallet", mode = LockMode.CORRECTNESS)
		public int put(IntSupplier work) {
			return work.getAsInt();
		}

		@CacheEvict(cacheNames = "balances", key = "'wallet'")
		@Transactional
		@DistributedLock(key = "wallet", mode = LockMode.CORRECTNESS)
		public void evict(Runnable work) {
			work.run();
		}

	}

	static class LateBalances {

		@CachePut(cacheNames = "balances", key = "'wallet'")
		@DistributedLock(key = "wallet", mode = LockMode.CORRECTNESS)
		public int put() {
			return 1;
		}

	}

	static class Jobs {

		@DistributedLock(key = "skipping", mode = LockMode.CORRECTNESS, once = ONCE, onBusy = OnBusy.SKIP)
		public String skipping() {
			return "done";
		}

		@DistributedLock(key = "throwing", mode = LockMode.CORRECTNESS, once = ONCE)
		public String throwing() {
			return "done";
		}

	}

	@EnableRetry
	static class Letters {

		@Retryable(backoff = @Backoff(1))
		@DistributedLock(key = "letter", mode = LockMode.CORRECTNESS, once = ONCE, repeatFailed = false)
		public void send(Runnable work) {
			work.run();
		}

		@Retryable(backoff = @Backoff(1))
		@DistributedLock(key = "bill", mode = LockMode.CORRECTNESS, once = ONCE)
		public void bill(Runnable work) {
			work.run();
		}

	}

	@Aspect
	static class BrokenMail {

		@AfterReturning("execution(* *..AdviceOutcomeTests.Letters.bill(..))")
		void send() {
			throw new IllegalStateException("not sent");
		}

	}

	static class Rounds {

		@Autowired
		private Wallets wallets;

		@Transactional
		@DistributedLock(key = "#round", mode = LockMode.CORRECTNESS, once = ONCE, onBusy = OnBusy.SKIP)
		public void run(String round, List<String> tenants) {
			this.wallets.add(1);
		}

	}

	/** It follows Spring Security. */
	@Aspect
	@Order(1000)
	static class Tenant {

		@Around("execution(* *..AdviceOutcomeTests.Payouts.pay(..))")
		Object choose(ProceedingJoinPoint method) throws Throwable {
			return proceedAs("north", method);
		}

	}

	@Aspect
	@Order(0)
	static class EachTenant {

		@Around("execution(* *..AdviceOutcomeTests.Rounds.run(..)) && args(*, tenants)")
		Object loop(ProceedingJoinPoint method, List<String> tenants) throws Throwable {
			for (String tenant : tenants) {
				proceedAs(tenant, method);
			}
			return null;
		}

	}

	/** Starts all runs in one millisecond, as a fast machine can. */
	static class StoppedClock {

		private Instant now = Instant.now();

		void tick() {
			this.now = this.now.plusMillis(1);
		}

		@Bean
		RunStore runStore(DataSource database, BeanFactory beans) {
			ProxyFactory store = new ProxyFactory(new JdbcRunStore(database, LockTables.DEFAULT, beans,
					Duration.ofMinutes(1), Duration.ofDays(90), new Reporter()));
			store.addAdvice(
					(MethodInterceptor) (call) -> call.getMethod().getName().equals("now") ? this.now : call.proceed());
			return (RunStore) store.getProxy();
		}

	}

	@Aspect
	@Order(0)
	static class Mail {

		private final List<String> sent = new ArrayList<>();

		@AfterReturning("execution(* *..AdviceOutcomeTests.Jobs.*(..))")
		void success() {
			this.sent.add("success");
		}

		@AfterThrowing("execution(* *..AdviceOutcomeTests.Jobs.*(..))")
		void failure() {
			this.sent.add("failure");
		}

		List<String> sent() {
			return this.sent;
		}

	}

	@Aspect
	@Order(1)
	static class Swallowing {

		@Around("execution(* *..AdviceOutcomeTests.Jobs.*(..))")
		Object swallow(ProceedingJoinPoint method) {
			try {
				return method.proceed();
			}
			catch (Throwable ex) {
				return "fallback";
			}
		}

	}

	@Aspect
	static class Unordered {

		private final AtomicInteger returned = new AtomicInteger();

		@Around("execution(* *..AdviceOutcomeTests.Jobs.*(..)) || execution(* *..AdviceOutcomeTests.*Balances.*(..))")
		Object count(ProceedingJoinPoint method) throws Throwable {
			Object result = method.proceed();
			this.returned.incrementAndGet();
			return result;
		}

	}

	@Aspect
	@Order(Ordered.LOWEST_PRECEDENCE - 1)
	static class Early {

		@Around("execution(* *..AdviceOutcomeTests.LateBalances.*(..))")
		Object pass(ProceedingJoinPoint method) throws Throwable {
			return method.proceed();
		}

	}

	@EnableMethodSecurity
	static class Security {

	}

	@EnableCaching
	static class Caching {

		@Bean
		CacheManager cacheManager() {
			SimpleCacheManager manager = new SimpleCacheManager();
			manager.setCaches(List.<Cache>of(new PausingCache()));
			return manager;
		}

	}

}
