package org.lockspring.annotation;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;

import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Before;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The weaver decides the order of the lock and other aspects, so the library checks it.
 */
@Tag("extended")
@UsesServer("h2")
class WovenAdviceTests {

	private static final String TENANT = WovenAdviceTests.class.getName() + ".Tenant";

	private static final String EARLY = WovenAdviceTests.class.getName() + ".EarlyTenant";

	private static final String LOCK = DistributedLockAspect.class.getName();

	@TempDir
	private Path directory;

	@Test
	void aspectInsideTheLibrarysTransactionIsReported() throws Exception {
		assertThat(weave(TENANT, LOCK + ", " + TENANT)).contains("Job#run", "woven aspect", "@DeclarePrecedence");
	}

	@Test
	void aspectThatPrecedesTheLockPrecedesItsTransaction() throws Exception {
		assertThat(weave(TENANT, TENANT + ", " + LOCK)).isEqualTo("chosen before the transaction");
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void beforeAdviceIsNamedUnlessItPrecedesTheLock(CapturedOutput output) throws Exception {
		weave(EARLY, EARLY + ", " + LOCK);
		weave(TENANT, TENANT + ", " + LOCK);
		assertThat(output).doesNotContain("before advice");

		assertThat(weave(EARLY, LOCK + ", " + EARLY)).isEqualTo("chosen");
		assertThat(output).containsOnlyOnce("the before advice of " + EarlyTenant.class.getName());
	}

	private String weave(String aspect, String precedence) throws Exception {
		// The weaver caches each aop.xml by its URL
		return (String) new WeavingLoader(Files.createTempDirectory(this.directory, "weaver"),
				"<include within=\"org.lockspring.annotation.WovenAdviceTests.Job\"/><include within=\"" + aspect
						+ "\"/>",
				"<aspect name=\"%s\"/><concrete-aspect name=\"org.lockspring.annotation.Precedence\" precedence=\"%s\"/>"
					.formatted(aspect, precedence))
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
				// Spring would reuse the parent loader's proxy class, which belongs to
				// the other copy of the library
				.withPropertyValues("lock.fencing.jdbc.auto-commit=false")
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

	@Aspect
	public static class EarlyTenant {

		@Before("execution(String *..WovenAdviceTests.Job.run(..))")
		public void choose() {
		}

	}

}
