package org.lockspring.annotation;

import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;

import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The weaver decides the order of the lock and other aspects, so the library checks it.
 */
@UsesServer("h2")
class WovenAdviceTests {

	private static final String TENANT = WovenAdviceTests.class.getName() + ".Tenant";

	private static final String LOCK = DistributedLockAspect.class.getName();

	@TempDir
	private Path directory;

	@Test
	void aspectInsideTheLibrarysTransactionIsReported() throws Exception {
		assertThat(weave(LOCK + ", " + TENANT)).contains("Job#run", "woven aspect", "@DeclarePrecedence");
	}

	@Test
	void aspectThatPrecedesTheLockPrecedesItsTransaction() throws Exception {
		assertThat(weave(TENANT + ", " + LOCK)).isEqualTo("chosen before the transaction");
	}

	private String weave(String precedence) throws Exception {
		return (String) new WeavingLoader(this.directory,
				"<include within=\"org.lockspring.annotation.WovenAdviceTests.Job\"/><include within=\"" + TENANT
						+ "\"/>",
				"<aspect name=\"%s\"/><concrete-aspect name=\"org.lockspring.annotation.Precedence\" precedence=\"%s\"/>"
					.formatted(TENANT, precedence))
			.run(Scenario.class);
	}

	static class Scenario implements Callable<String> {

		@Override
		public String call() {
			AtomicReference<String> result = new AtomicReference<>();
			Locks.application(Job.class)
				.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
						DataSourceTransactionManagerAutoConfiguration.class, LockFencingAutoConfiguration.class))
				.withPropertyValues("lock.annotation.mode=aspectj", "lock.on-mistake=fail",
						"spring.datasource.generate-unique-name=true")
				.run((context) -> {
					try {
						result.set(context.getBean(Job.class).run(1));
					}
					catch (InvalidLockDefinitionException ex) {
						result.set(ex.getMessage());
					}
				});
			return result.get();
		}

	}

	public static class Job {

		@DistributedLock(key = "job:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public String run(int id) {
			return "chosen";
		}

		/** Its advice does not count for the other method. */
		public String run() {
			return "overloaded";
		}

	}

	@Aspect
	public static class Tenant {

		@Around("execution(String *..WovenAdviceTests.Job.run(..))")
		public Object choose(ProceedingJoinPoint method) throws Throwable {
			String when = TransactionSynchronizationManager.isActualTransactionActive() ? " inside" : " before";
			return method.proceed() + when + " the transaction";
		}

	}

}
