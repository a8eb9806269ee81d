package org.lockspring.autoconfigure;

import org.lockspring.InvalidLockDefinitionException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Comes first, because no other analyzer shows the remedy. */
@Order(Ordered.HIGHEST_PRECEDENCE)
class InvalidLockDefinitionFailureAnalyzer extends AbstractFailureAnalyzer<InvalidLockDefinitionException> {

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, InvalidLockDefinitionException cause) {
		return new FailureAnalysis(cause.getSubject() + ": " + cause.getProblem() + ".", cause.getRemedy() + ".",
				cause);
	}

}
