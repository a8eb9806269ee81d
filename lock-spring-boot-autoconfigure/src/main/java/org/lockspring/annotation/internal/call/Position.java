package org.lockspring.annotation.internal.call;

import java.lang.reflect.Method;

import org.aopalliance.intercept.MethodInterceptor;
import org.lockspring.annotation.internal.method.LockedMethod;

import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;

/**
 * A place between two advisors of a proxy, at which a locked call may have something to
 * do.
 */
public final class Position extends StaticMethodMatcherPointcutAdvisor {

	private final transient Chain chain;

	public Position(Chain chain) {
		this.chain = chain;
		setAdvice(chain.adviceAt(this));
	}

	/** Return another position for the same proxy. */
	public Position sibling() {
		return new Position(this.chain);
	}

	Chain chain() {
		return this.chain;
	}

	@Override
	public boolean matches(Method method, Class<?> targetClass) {
		return this.chain.uses(this, method, targetClass);
	}

	/** The owner of a proxy's positions. */
	public interface Chain {

		MethodInterceptor adviceAt(Position position);

		/** Return whether the calls of a method have something to do at a position. */
		boolean uses(Position position, Method method, Class<?> targetClass);

		/** Refuse a method whose advice has a harmful order. */
		void check(LockedMethod method);

	}

}
