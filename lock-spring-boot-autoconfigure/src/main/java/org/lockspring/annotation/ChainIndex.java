package org.lockspring.annotation;

import java.lang.reflect.Field;
import java.util.Objects;

import org.aopalliance.intercept.MethodInvocation;

import org.springframework.aop.framework.ReflectiveMethodInvocation;
import org.springframework.util.ReflectionUtils;

/**
 * The index of an invocation in its chain of advice. Advice that calls {@code proceed()}
 * again without a clone skips all later advice. That is harmless for the application's
 * last advice, until the library puts a transaction behind it. Spring has no API that
 * would prevent this.
 */
final class ChainIndex {

	private static final Field INDEX = Objects.requireNonNull(
			ReflectionUtils.findField(ReflectiveMethodInvocation.class, "currentInterceptorIndex"),
			"This version of Spring AOP is not supported");

	static {
		ReflectionUtils.makeAccessible(INDEX);
	}

	private final MethodInvocation invocation;

	private final int index;

	/** Remember the advice that is running. */
	ChainIndex(MethodInvocation invocation) {
		this.invocation = invocation;
		this.index = (int) Objects.requireNonNull(ReflectionUtils.getField(INDEX, invocation));
	}

	/** Let the next {@code proceed()} of earlier advice return to this index. */
	void rewind() {
		ReflectionUtils.setField(INDEX, this.invocation, this.index - 1);
	}

}
