package org.lockspring.autoconfigure.internal.condition;

import java.util.ArrayList;
import java.util.List;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Evaluates every {@link ConditionalOnSwitch} of an element. */
final class OnSwitchCondition extends SpringBootCondition {

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		List<String> found = new ArrayList<>();
		for (MergedAnnotation<ConditionalOnSwitch> annotation : metadata.getAnnotations()
			.stream(ConditionalOnSwitch.class)
			.toList()) {
			boolean wanted = annotation.getBoolean("havingValue");
			ConditionInput input = (wanted == annotation.getBoolean("matchIfMissing")) ? ConditionInput.ON_BY_DEFAULT
					: ConditionInput.OFF_BY_DEFAULT;
			for (String name : annotation.getStringArray("name")) {
				String value = ConditionInputs.read(context, name, input);
				String state = name + " is " + value;
				if (input.isOn(value) != wanted) {
					return ConditionOutcome.noMatch(state);
				}
				found.add(state);
			}
		}
		return ConditionOutcome.match(String.join(", ", found));
	}

}
