package org.lockspring.annotation;

import java.lang.reflect.Method;

import org.aopalliance.intercept.MethodInterceptor;

import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;

/**
 * A place among the advice of a proxy at which a locked call may have something to do.
 */
final class Position extends StaticMethodMatcherPointcutAdvisor {

	private final Kind kind;

	private final transient Selection selection;

	Position(Kind kind, MethodInterceptor advice, Selection selection) {
		super(advice);
		this.kind = kind;
		this.selection = selection;
	}

	Kind kind() {
		return this.kind;
	}

	@Override
	public boolean matches(Method method, Class<?> targetClass) {
		return this.selection.uses(this, method, targetClass);
	}

	enum Kind {

		/**
		 * In front of all advice, for a reactive method whose lock lies further inside.
		 */
		SUBSCRIPTION,

		/** In front of all advice, or behind authorization. */
		LOCK,

		/** Directly in front of the advice that begins a transaction. */
		TRANSACTION,

		/** Behind all advice. */
		METHOD

	}

	/** Tells which positions the calls of a method pass. */
	@FunctionalInterface
	interface Selection {

		boolean uses(Position position, Method method, Class<?> targetClass);

	}

}
