package org.lockspring.autoconfigure.internal.condition;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Matches if a property is set, as text or as a YAML list. */
public abstract class OnListCondition extends SpringBootCondition {

	private final String property;

	public OnListCondition(String property) {
		this.property = property;
	}

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		boolean set = ConditionInputs.isSet(context, this.property, ConditionInput.LIST);
		return new ConditionOutcome(set, this.property + (set ? " is set" : " is not set"));
	}

}
