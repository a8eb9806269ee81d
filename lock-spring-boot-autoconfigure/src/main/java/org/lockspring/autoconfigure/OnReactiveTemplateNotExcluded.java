package org.lockspring.autoconfigure;

import java.util.Objects;

import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Matches unless the application excludes {@code LockReactiveAutoConfiguration}. */
class OnReactiveTemplateNotExcluded implements Condition {

	@Override
	public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
		ConditionEvaluationReport report = ConditionEvaluationReport
			.find(Objects.requireNonNull(context.getBeanFactory()));
		return report == null
				|| !report.getExclusions().contains("org.lockspring.autoconfigure.LockReactiveAutoConfiguration");
	}

}
