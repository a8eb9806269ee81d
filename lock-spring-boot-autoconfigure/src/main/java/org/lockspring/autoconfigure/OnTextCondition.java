package org.lockspring.autoconfigure;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.BindResult;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Evaluates {@link ConditionalOnText}. */
final class OnTextCondition extends SpringBootCondition {

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		String name = metadata.getAnnotations().get(ConditionalOnText.class).getString("value");
		BindResult<String> text = Binder.get(context.getEnvironment()).bind(name, String.class);
		boolean set = text.isBound() && !text.get().strip().equalsIgnoreCase("false");
		return new ConditionOutcome(set, name + (set ? " is set" : " is not set"));
	}

}
