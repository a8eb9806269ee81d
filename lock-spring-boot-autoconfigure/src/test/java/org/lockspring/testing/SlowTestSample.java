package org.lockspring.testing;

import java.util.SplittableRandom;
import java.util.regex.Pattern;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * With {@code -Dtest.sample=<seed>}, runs one in {@value #PARTS} classes of slow tests.
 * That many consecutive seeds run them all. Of a class with the tag {@code matrix}, which
 * is too long as a whole, it selects single cases. The comparisons with the releases and
 * the contract of each store always run, except that {@code -Dtest.sample.short=true}
 * also samples a matrix of releases.
 */
public final class SlowTestSample implements ExecutionCondition {

	static final int PARTS = 8;

	/** The contracts of the stores, and the tests that CI verifies to have run. */
	private static final Pattern ALWAYS = Pattern
		.compile("LockBackendContract(Tests)?|TransactionLocksContract|\\w+ContainerTests");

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
		boolean shortened = context.getTags().contains("matrix")
				&& context.getConfigurationParameter("test.sample.short", Boolean::parseBoolean).orElse(false);
		if ((context.getTags().contains("releases") && !shortened)
				|| context.getTestClass().filter(SlowTestSample::isRequired).isPresent()) {
			return "";
		}
		if (context.getTags().contains("matrix")) {
			boolean single = context.getUniqueId().contains("invocation:")
					|| context.getTestMethod().filter((method) -> method.isAnnotationPresent(Test.class)).isPresent();
			return single ? context.getUniqueId() : "";
		}
		// A class that is skipped would also skip its nested classes, which belong to
		// other samples
		if (context.getTestMethod().isEmpty() && context.getTestClass().filter(SlowTestSample::hasNested).isPresent()) {
			return "";
		}
		return context.getTags().contains("slow") ? context.getTestClass().map(Class::getName).orElse("") : "";
	}

	private static boolean hasNested(Class<?> type) {
		return !ReflectionSupport.findNestedClasses(type, (inner) -> inner.isAnnotationPresent(Nested.class)).isEmpty();
	}

	private static boolean isRequired(Class<?> type) {
		return type != null && (ALWAYS.matcher(type.getSimpleName()).matches() || isRequired(type.getSuperclass()));
	}

}
