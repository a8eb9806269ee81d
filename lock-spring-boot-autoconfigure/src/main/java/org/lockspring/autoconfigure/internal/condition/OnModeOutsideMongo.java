package org.lockspring.autoconfigure.internal.condition;

import org.lockspring.LockMode;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches unless 'mongodb' is named and no mode needs a fallback. Its bean is registered
 * too late for the conditions of 'jdbc' to see it.
 */
public final class OnModeOutsideMongo extends SpringBootCondition {

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		for (LockMode mode : LockMode.values()) {
			if (!ConditionInputs.isSet(context, LockBackendType.property(mode), ConditionInput.BACKEND)) {
				return ConditionOutcome.match("no property names the backend for " + mode);
			}
		}
		return new ConditionOutcome(!ConditionInputs.names(context, LockBackendType.MONGODB),
				"properties name the backends of both modes");
	}

}
