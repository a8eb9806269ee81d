package org.lockspring.transaction.internal;

import java.lang.reflect.Method;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Recognizes the transaction that Spring's test framework has begun for a test. */
public final class TestTransactions {

	private static final String TYPE = "org.springframework.test.context.transaction.TestTransaction";

	private static final @Nullable Method IS_ACTIVE = ClassUtils
		.isPresent(TYPE, TestTransactions.class.getClassLoader())
				? ClassUtils.getMethodIfAvailable(
						ClassUtils.resolveClassName(TYPE, TestTransactions.class.getClassLoader()), "isActive")
				: null;

	private TestTransactions() {
	}

	/** Return whether it is the current one, and not suspended for another. */
	public static boolean isCurrent() {
		return IS_ACTIVE != null && !TransactionState.current().isInsideAnother()
				&& Boolean.TRUE.equals(ReflectionUtils.invokeMethod(IS_ACTIVE, null));
	}

}
