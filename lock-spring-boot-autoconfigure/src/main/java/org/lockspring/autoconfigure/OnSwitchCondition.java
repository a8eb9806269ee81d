package org.lockspring.autoconfigure;

import java.util.ArrayList;
import java.util.List;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.BindResult;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Evaluates every {@link ConditionalOnSwitch} of an element. */
final class OnSwitchCondition extends SpringBootCondition {

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		Binder binder = Binder.get(context.getEnvironment());
		List<String> found = new ArrayList<>();
		for (MergedAnnotation<ConditionalOnSwitch> annotation : metadata.getAnnotations()
			.stream(ConditionalOnSwitch.class)
			.toList()) {
			for (String name : annotation.getStringArray("name")) {
				BindResult<Boolean> value = binder.bind(name, Boolean.class);
				String state = name + " is " + (value.isBound() ? value.get() : "not set");
				if (!(value.isBound() ? value.get().equals(annotation.getBoolean("havingValue"))
						: annotation.getBoolean("matchIfMissing"))) {
					return ConditionOutcome.noMatch(state);
				}
				found.add(state);
			}
		}
		return ConditionOutcome.match(String.join(", ", found));
	}

}
