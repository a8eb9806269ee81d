package org.lockspring.autoconfigure;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.autoconfigure.internal.check.PropertyCheck;
import org.lockspring.internal.report.Mistakes;

import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;

/** Comes first, because no other analyzer shows the remedy. */
@Order(Ordered.HIGHEST_PRECEDENCE)
class InvalidLockDefinitionFailureAnalyzer extends AbstractFailureAnalyzer<InvalidLockDefinitionException> {

	private final @Nullable BeanFactory beanFactory;

	private final @Nullable Environment environment;

	InvalidLockDefinitionFailureAnalyzer(@Nullable BeanFactory beanFactory, @Nullable Environment environment) {
		this.beanFactory = beanFactory;
		this.environment = environment;
	}

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, InvalidLockDefinitionException cause) {
		Mistakes mistakes = new Mistakes();
		// A bean fails before the checks run, often because of a misspelled property
		if (rootFailure instanceof BeanCreationException
				&& this.beanFactory instanceof ConfigurableListableBeanFactory beans
				&& this.environment instanceof ConfigurableEnvironment properties) {
			mistakes.check(() -> new PropertyCheck(properties, beans, null,
					ReporterConfiguration.distributedLockReporter(properties))
				.check(mistakes));
		}
		mistakes.add(cause);
		InvalidLockDefinitionException all = (InvalidLockDefinitionException) mistakes.failure();
		return new FailureAnalysis(all.getSubject() + ": " + all.getProblem() + ".", all.getRemedy() + ".", cause);
	}

}
