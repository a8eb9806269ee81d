package org.lockspring.autoconfigure;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.integration.IntegrationLockRegistry;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.shedlock.ShedLockProvider;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskExecutionAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

import static org.assertj.core.api.Assertions.assertThat;

/** An application works as before when the starter joins its own beans and aspects. */
class ExistingApplicationTests {

	private final ApplicationContextRunner contextRunner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class, TaskExecutionAutoConfiguration.class,
				DataRedisAutoConfiguration.class, DataSourceAutoConfiguration.class, TransactionAutoConfiguration.class,
				LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class,
				LockAdapterAutoConfiguration.class))
		.withPropertyValues("lock.efficiency.backend=jdbc", "lock.correctness.backend=jdbc");

	@Test
	void otherBeansMayHaveTheObviousNames() {
		this.contextRunner.withUserConfiguration(OtherLocks.class, Job.class).run((context) -> {
			assertThat(context).hasNotFailed().hasSingleBean(LockTemplate.class).hasSingleBean(LockRegistry.class);
			assertThat(context.getBean("lockRegistry")).isInstanceOf(StringBuilder.class);
			assertThat(context.getBean(Job.class).holds()).isTrue();
		});
	}

	@Test
	void ownTemplateAndRegistryTakeThePlaceOfOurs() {
		this.contextRunner.withUserConfiguration(OwnLocks.class).run((context) -> {
			assertThat(context).hasNotFailed().hasSingleBean(LockTemplate.class).hasSingleBean(LockRegistry.class);
			assertThat(context).hasBean("lockTemplate").hasBean("lockRegistry");
		});
	}

	@Test
	void registryOfSpringIntegrationStaysInPlace() {
		this.contextRunner.run((context) -> assertThat(context).hasSingleBean(IntegrationLockRegistry.class));
		this.contextRunner.withUserConfiguration(OwnIntegrationLocks.class).run((context) -> {
			assertThat(context).hasNotFailed().hasSingleBean(LockRegistry.class);
			assertThat(context).getBean(org.springframework.integration.support.locks.LockRegistry.class)
				.isInstanceOf(RedisLockRegistry.class)
				.isSameAs(context.getBean("lockRegistry"));
		});
	}

	@Test
	void providerOfShedLockStaysInPlace() {
		this.contextRunner.run((context) -> assertThat(context).hasSingleBean(ShedLockProvider.class));
		this.contextRunner.withUserConfiguration(OwnShedLocks.class)
			.run((context) -> assertThat(context).hasNotFailed()
				.getBean(LockProvider.class)
				.isInstanceOf(RedisLockProvider.class));
	}

	@Test
	void compatibilityWithShedLockNeedsItsProvider() {
		this.contextRunner.withPropertyValues("lock.shedlock.compatible=true")
			.run((context) -> assertThat(context).getFailure()
				.rootCause()
				.isInstanceOf(InvalidLockDefinitionException.class)
				.hasMessageContainingAll("lock.shedlock.compatible", "LockProvider bean"));
	}

	@Test
	void anAspectMayApplyToAllOfOurClasses() {
		this.contextRunner.withUserConfiguration(AroundOurs.class, Job.class).run((context) -> {
			assertThat(context).hasNotFailed();
			assertThat(context.getBean(Job.class).holds()).isTrue();
		});
	}

	@Test
	void anAspectMayApplyToEverythingButSpring() {
		this.contextRunner.withUserConfiguration(AroundAllButSpring.class, Job.class)
			// The aspect wraps the pool too
			.withPropertyValues("lock.intended.shared-pool=jdbc")
			.run((context) -> {
				assertThat(context).hasNotFailed();
				assertThat(context.getBean(Job.class).holds()).isTrue();
			});
	}

	@Test
	void asyncMethodsDoNotRunOnTheThreadsThatRenewLocks() {
		// Spring Boot adds no executor beside this one, and Spring looks for a
		// TaskExecutor
		this.contextRunner.withUserConfiguration(OwnExecutor.class)
			.run((context) -> assertThat(context.getBean(AsyncJob.class).thread().join())
				.doesNotStartWith("lock-renewal"));
	}

	static class Job {

		@DistributedLock(key = "job", mode = LockMode.CORRECTNESS)
		public boolean holds() {
			return CurrentLock.isHeld("job");
		}

	}

	/** For example those of Spring Integration, ShedLock or Lock4j. */
	@Configuration(proxyBeanMethods = false)
	static class OtherLocks {

		@Bean
		StringBuilder lockRegistry() {
			return new StringBuilder();
		}

		@Bean
		StringBuilder lockTemplate() {
			return new StringBuilder();
		}

		@Bean
		StringBuilder lockSettings() {
			return new StringBuilder();
		}

		@Bean
		StringBuilder lockShutdown() {
			return new StringBuilder();
		}

		@Bean
		StringBuilder jdbcLockBackend() {
			return new StringBuilder();
		}

		@Bean
		StringBuilder transactionFence() {
			return new StringBuilder();
		}

		@Bean
		StringBuilder lockRenewalExecutor() {
			return new StringBuilder();
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class OwnLocks {

		@Bean
		LockTemplate lockTemplate() {
			return new LockTemplate(new MemoryLockBackend(), new LockSettings("own"));
		}

		@Bean
		LockRegistry lockRegistry(LockTemplate template) {
			return new LockRegistry(template, LockMode.CORRECTNESS);
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class OwnIntegrationLocks {

		@Bean
		RedisLockRegistry lockRegistry(RedisConnectionFactory connectionFactory) {
			return new RedisLockRegistry(connectionFactory, "app");
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class OwnShedLocks {

		@Bean
		LockProvider lockProvider(RedisConnectionFactory connectionFactory) {
			return new RedisLockProvider(connectionFactory);
		}

	}

	@Aspect
	static class AroundOurs {

		@Around("execution(* org.lockspring..*(..)) && !within(org.lockspring.autoconfigure.ExistingApplicationTests..*)")
		Object proceed(ProceedingJoinPoint call) throws Throwable {
			return call.proceed();
		}

	}

	@Aspect
	static class AroundAllButSpring {

		@Around("execution(* *..*(..)) && !within(org.springframework..*)")
		Object proceed(ProceedingJoinPoint call) throws Throwable {
			return call.proceed();
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableAsync
	static class OwnExecutor {

		@Bean
		ExecutorService jobs() {
			return Executors.newSingleThreadExecutor();
		}

		@Bean
		AsyncJob asyncJob() {
			return new AsyncJob();
		}

	}

	static class AsyncJob {

		@Async
		public CompletableFuture<String> thread() {
			return CompletableFuture.completedFuture(Thread.currentThread().getName());
		}

	}

}
