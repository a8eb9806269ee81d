package org.lockspring.annotation;

import java.util.List;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.annotation.internal.method.LockedMethods;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.internal.report.Reporter;
import org.lockspring.web.internal.submission.SubmissionPlanner;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.autoconfigure.context.PropertyPlaceholderAutoConfiguration;
import org.springframework.boot.test.context.assertj.ApplicationContextAssertProvider;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.core.NestedExceptionUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Creates applications with locks.
 */
public final class Locks {

	private Locks() {
	}

	public static ApplicationContextRunner application(Class<?>... beans) {
		ApplicationContextRunner runner = new ApplicationContextRunner()
			.withConfiguration(
					AutoConfigurations.of(AopAutoConfiguration.class, PropertyPlaceholderAutoConfiguration.class,
							LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class))
			.withBean(RecordingBackend.class)
			.withPropertyValues("lock.intended.no-guard=*");
		return runner.withUserConfiguration(beans);
	}

	/**
	 * Return the warnings of the test's own thread. A client or an application that an
	 * earlier test has left behind can warn at any time, on other threads.
	 */
	static List<String> warnings(CapturedOutput output) {
		String thread = "[" + Thread.currentThread().getName() + "]";
		return output.getOut().lines().filter((line) -> line.contains(" WARN  " + thread)).toList();
	}

	/** Return the exception that stopped the application. */
	public static InvalidLockDefinitionException refusal(ApplicationContextAssertProvider<?> context) {
		assertThat(context.getStartupFailure()).isNotNull();
		Throwable failure = context.getStartupFailure();
		while (failure != null && !(failure instanceof InvalidLockDefinitionException)) {
			failure = failure.getCause();
		}
		assertThat(failure).as("%s", NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure()))
			.isNotNull();
		return (InvalidLockDefinitionException) failure;
	}

	static LockedMethods methods(ConfigurableBeanFactory beanFactory) {
		return methods(beanFactory, new Reporter());
	}

	static LockedMethods methods(ConfigurableBeanFactory beanFactory, Reporter reporter) {
		return new LockedMethods(beanFactory, new SubmissionPlanner(beanFactory, reporter), reporter);
	}

}
