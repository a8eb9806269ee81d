package org.lockspring.autoconfigure.internal.condition;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Evaluates {@link ConditionalOnText}. */
final class OnTextCondition extends SpringBootCondition {

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		String name = metadata.getAnnotations().get(ConditionalOnText.class).getString("value");
		boolean set = ConditionInputs.isSet(context, name, ConditionInput.TEXT);
		return new ConditionOutcome(set, name + (set ? " is set" : " is not set"));
	}

}
