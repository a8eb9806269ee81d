package org.lockspring.composition;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.baomidou.dynamic.datasource.DynamicRoutingDataSource;
import com.baomidou.dynamic.datasource.annotation.DS;
import com.baomidou.dynamic.datasource.aop.DynamicDataSourceAnnotationAdvisor;
import com.baomidou.dynamic.datasource.aop.DynamicDataSourceAnnotationInterceptor;
import com.baomidou.dynamic.datasource.processor.DsSpelExpressionProcessor;
import com.baomidou.dynamic.datasource.toolkit.DynamicDataSourceContextHolder;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockMode;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.testing.UsesServer;

import org.springframework.aop.Advisor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** A call commits in the database that the application's advice chooses. */
@Tag("extended")
@UsesServer("h2")
class TenantAdviceTests {

	private final DataSource south = ThreadDataSources.database("lock", "fence", "run");

	private final DataSource north = ThreadDataSources.database("lock", "fence", "run");

	static Stream<Arguments> calls() {
		Map<String, BiConsumer<Jobs, Runnable>> calls = Map.of("transactional", Jobs::transactional, "plain",
				Jobs::plain, "once", Jobs::once, "daily", Jobs::daily, "unordered aspect", Jobs::underAspect);
		return Stream.of("memory", "transaction")
			.flatMap((backend) -> calls.keySet()
				.stream()
				.sorted()
				.map((name) -> Arguments.of(backend, Named.of(name, calls.get(name)))));
	}

	@ParameterizedTest
	@MethodSource("calls")
	void workCommitsInTheTenantsDatabase(String backend, BiConsumer<Jobs, Runnable> call) {
		dynamic(backend).run((context) -> {
			call.accept(context.getBean(Jobs.class), () -> context.getBean(Wallets.class).add(1));
			assertThat(List.of(balance(this.south), balance(this.north))).containsExactly(100, 101);
			assertThat(rows(this.south, "lock_run")).isZero();
		});
	}

	@ParameterizedTest
	@MethodSource("calls")
	void noDefaultDatabaseIsNeeded(String backend, BiConsumer<Jobs, Runnable> call) {
		AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {

			@Override
			protected Object determineCurrentLookupKey() {
				return DynamicDataSourceContextHolder.peek();
			}

		};
		routing.setTargetDataSources(Map.of("north", this.north));
		DynamicDataSourceContextHolder.push("north");
		application(backend).withBean(DataSource.class, () -> routing).run((context) -> {
			DynamicDataSourceContextHolder.clear();
			call.accept(context.getBean(Jobs.class), () -> context.getBean(Wallets.class).add(1));
			assertThat(balance(this.north)).isEqualTo(101);
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void failureIsRecordedInTheTenantsDatabase(String backend) {
		dynamic(backend).run((context) -> assertThatIllegalStateException()
			.isThrownBy(() -> context.getBean(Jobs.class).daily(() -> {
				throw new IllegalStateException();
			})));
		assertThat(outcomes(this.north)).containsExactly("FAILED");
		assertThat(outcomes(this.south)).isEmpty();
	}

	@Test
	void runThatIsNotRepeatedEndsInTheTenantsDatabase() {
		dynamic("memory").withUserConfiguration(AtMostOnce.class)
			.run((context) -> context.getBean(AtMostOnce.class).run());
		assertThat(outcomes(this.north)).containsExactly("COMMITTED");
		assertThat(outcomes(this.south)).isEmpty();
	}

	/** Otherwise, an older holder could still change what the method reads. */
	@Test
	void tokenIsClaimedInTheTenantsDatabaseBeforeTheMethodReads() {
		dynamic("memory").run((context) -> context.getBean(Jobs.class)
			.plain(() -> assertThat(rows(this.north, "lock_fence")).isOne()));
	}

	@Test
	void aspectStillRunsUnderALease() {
		dynamic("memory").run((context) -> {
			context.getBean(Jobs.class).once(() -> {
			});
			assertThat(context.getBean(Witness.class).seen).containsExactly("lease, no transaction");
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void workThatIsDoneIsRefusedOrSkippedThroughTheAdvice(String backend) {
		dynamic(backend).run((context) -> {
			Jobs jobs = context.getBean(Jobs.class);
			Runnable deposit = () -> context.getBean(Wallets.class).add(1);
			jobs.once(deposit);
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(() -> jobs.once(deposit))
				.matches((ex) -> !ex.isFromInnerCall());
			jobs.daily(deposit);
			jobs.daily(deposit);
			assertThat(balance(this.north)).isEqualTo(102);
		});
	}

	@Test
	void adviceOfAFrozenProxyIsReported() {
		dynamic("memory").withBean(Frozen.class, () -> {
			ProxyFactory proxy = new ProxyFactory(new Frozen());
			proxy.addAdvisor(Advice.tenantAdvisor());
			proxy.setFrozen(true);
			return (Frozen) proxy.getProxy();
		})
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("Frozen#run", "frozen or inner proxy", "default one"));
	}

	private ApplicationContextRunner dynamic(String backend) {
		return application(backend).withBean(DataSource.class, () -> {
			DynamicRoutingDataSource routing = new DynamicRoutingDataSource(
					List.of(() -> Map.of("south", this.south, "north", this.north)));
			routing.setPrimary("south");
			return routing;
		});
	}

	private static ApplicationContextRunner application(String backend) {
		return Wallets.application(backend, Jobs.class, Advice.class, Unordered.class, Witness.class)
			.withPropertyValues("lock.on-mistake=fail");
	}

	private static int balance(DataSource database) {
		return new JdbcTemplate(database).queryForObject("SELECT balance FROM wallet", Integer.class);
	}

	private static int rows(DataSource database, String table) {
		return new JdbcTemplate(database).queryForList("SELECT * FROM " + table).size();
	}

	private static List<String> outcomes(DataSource database) {
		return new JdbcTemplate(database).queryForList("SELECT outcome FROM lock_run", String.class);
	}

	static class Jobs {

		@DS("north")
		@Transactional
		@DistributedLock(key = "transactional", mode = LockMode.CORRECTNESS)
		public void transactional(Runnable work) {
			work.run();
		}

		@DS("north")
		@DistributedLock(key = "plain", mode = LockMode.CORRECTNESS)
		public void plain(Runnable work) {
			work.run();
		}

		@DS("north")
		@Transactional
		@DistributedLock(key = "once:#{#root.args.length}", mode = LockMode.CORRECTNESS, once = "forever")
		public void once(Runnable work) {
			work.run();
		}

		@DS("north")
		@DistributedLock(key = "daily:#{#root.methodName}", mode = LockMode.CORRECTNESS, once = "3000d",
				onBusy = OnBusy.SKIP)
		public void daily(Runnable work) {
			work.run();
		}

		@DistributedLock(key = "aspect", mode = LockMode.CORRECTNESS, once = "forever")
		public void underAspect(Runnable work) {
			work.run();
		}

	}

	static class AtMostOnce {

		@DS("north")
		@DistributedLock(key = "mail", mode = LockMode.CORRECTNESS, once = "forever", repeatFailed = false)
		public void run() {
		}

	}

	static class Frozen {

		@DS("north")
		@DistributedLock(key = "frozen", mode = LockMode.CORRECTNESS, once = "forever")
		public void run() {
		}

	}

	static class Advice {

		/** As the starter of dynamic-datasource declares it. */
		@Bean
		static Advisor tenantAdvisor() {
			DynamicDataSourceAnnotationAdvisor advisor = new DynamicDataSourceAnnotationAdvisor(
					new DynamicDataSourceAnnotationInterceptor(true, new DsSpelExpressionProcessor()), DS.class);
			advisor.setOrder(Ordered.HIGHEST_PRECEDENCE);
			return advisor;
		}

	}

	@Aspect
	static class Unordered {

		@Around("execution(* *..TenantAdviceTests.Jobs.underAspect(..))")
		Object route(ProceedingJoinPoint method) throws Throwable {
			DynamicDataSourceContextHolder.push("north");
			try {
				return method.proceed();
			}
			finally {
				DynamicDataSourceContextHolder.poll();
			}
		}

	}

	@Aspect
	@Order(0)
	static class Witness {

		private final List<String> seen = new ArrayList<>();

		@Around("execution(* *..TenantAdviceTests.Jobs.once(..))")
		Object watch(ProceedingJoinPoint method) throws Throwable {
			this.seen.add((CurrentLock.leases().isEmpty() ? "no lease, " : "lease, ")
					+ (TransactionSynchronizationManager.isActualTransactionActive() ? "transaction"
							: "no transaction"));
			return method.proceed();
		}

	}

}
