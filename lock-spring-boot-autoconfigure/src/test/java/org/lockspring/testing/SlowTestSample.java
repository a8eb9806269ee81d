package org.lockspring.testing;

import java.util.SplittableRandom;
import java.util.regex.Pattern;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * With {@code -Dtest.sample=<seed>}, runs one in {@value #PARTS} classes of slow tests.
 * That many consecutive seeds run them all. Of a class with the tag {@code matrix}, which
 * is too long as a whole, it selects single cases.
 */
public final class SlowTestSample implements ExecutionCondition {

	static final int PARTS = 4;

	/** The checks of the released API, and the tests that CI verifies to have run. */
	private static final Pattern ALWAYS = Pattern.compile(".*[.](Released\\w+|\\w+Container)Tests");

	@Override
	public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
		String seed = context.getConfigurationParameter("test.sample").orElse("");
		String unit = seed.isEmpty() ? "" : unit(context);
		// Similar names have similar hash codes
		return (unit.isEmpty() || Math
			.floorMod(new SplittableRandom(unit.hashCode()).nextInt(PARTS) + Long.parseLong(seed), PARTS) == 0)
					? ConditionEvaluationResult.enabled("in the sample")
					: ConditionEvaluationResult.disabled("not in sample " + seed);
	}

	/** Return the name of what is selected as a whole; empty for what always runs. */
	private static String unit(ExtensionContext context) {
		if (context.getTags().contains("matrix")) {
			boolean single = context.getUniqueId().contains("invocation:")
					|| context.getTestMethod().filter((method) -> method.isAnnotationPresent(Test.class)).isPresent();
			return single ? context.getUniqueId() : "";
		}
		String name = context.getTestClass().map(Class::getName).orElse("");
		return (context.getTags().contains("slow") && !ALWAYS.matcher(name).matches()) ? name : "";
	}

}
