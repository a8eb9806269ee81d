package org.lockspring.autoconfigure;

import org.lockspring.LockMode;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches unless 'mongodb' is named and no mode needs a fallback. Its bean is registered
 * too late for the conditions of 'jdbc' to see it.
 */
final class OnModeOutsideMongo extends SpringBootCondition {

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		Binder binder = Binder.get(context.getEnvironment());
		for (LockMode mode : LockMode.values()) {
			if (!binder.bind(LockBackendType.property(mode), LockBackendType.class).isBound()) {
				return ConditionOutcome.match("no property names the backend for " + mode);
			}
		}
		return new ConditionOutcome(!LockBackendType.MONGODB.isNamedIn(context.getEnvironment()),
				"properties name the backends of both modes");
	}

}
