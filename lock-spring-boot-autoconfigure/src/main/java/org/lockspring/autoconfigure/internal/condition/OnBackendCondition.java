package org.lockspring.autoconfigure.internal.condition;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Evaluates {@link ConditionalOnBackend}. */
final class OnBackendCondition extends SpringBootCondition {

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		MergedAnnotation<ConditionalOnBackend> annotation = metadata.getAnnotations().get(ConditionalOnBackend.class);
		LockBackendType type = annotation.getEnum("value", LockBackendType.class);
		boolean named = ConditionInputs.names(context, type);
		return new ConditionOutcome(named == annotation.getBoolean("named"),
				(named ? "a" : "no") + " property names the backend '" + type.backendName() + "'");
	}

}
