package org.lockspring.annotation.internal.call;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

import org.aopalliance.aop.Advice;
import org.lockspring.annotation.internal.method.LockedMethod;

import org.springframework.aop.Advisor;
import org.springframework.aop.IntroductionAdvisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;

/**
 * The other advisors of a proxy with locks.
 */
public final class LockAdvisors {

	/** By name, because transactions are optional. */
	private static final String TRANSACTION_ADVICE = "org.springframework.transaction.interceptor.TransactionInterceptor";

	/** Of Spring Framework, and of the optional Spring Retry. */
	private static final Set<String> RETRY_ADVICE = Set.of(
			"org.springframework.resilience.retry.AbstractRetryInterceptor",
			"org.springframework.retry.annotation.AnnotationAwareRetryOperationsInterceptor");

	private LockAdvisors() {
	}

	/**
	 * Return the advisors that a call passes, outermost first, also those of a proxy
	 * around a proxy.
	 */
	public static List<Advisor> of(Object bean) {
		List<Advisor> advisors = new ArrayList<>();
		Object current = bean;
		while (current instanceof Advised advised) {
			advisors.addAll(List.of(advised.getAdvisors()));
			current = AopProxyUtils.getSingletonTarget(advised);
		}
		return advisors;
	}

	/** Return whether an advice begins the transaction that a method declares. */
	public static boolean isTransactional(Advice advice) {
		return isInstance(advice, TRANSACTION_ADVICE);
	}

	/** Return whether an advisor runs code of its own around a method. */
	public static boolean surrounds(Advisor advisor, LockedMethod method) {
		// Spring Retry's advisor is an introduction too
		boolean introduces = advisor instanceof IntroductionAdvisor && !(advisor instanceof PointcutAdvisor);
		return !(advisor instanceof Position || introduces
				|| advisor.getAdvice() instanceof ExposeInvocationInterceptor) && appliesTo(advisor, method);
	}

	/** Return whether an advice is that of {@code @Retryable}. */
	public static boolean isRetrying(Advice advice) {
		return RETRY_ADVICE.stream().anyMatch((name) -> isInstance(advice, name));
	}

	private static boolean isInstance(Advice advice, String className) {
		Class<?> type = advice.getClass();
		while (type != null && !type.getName().equals(className)) {
			type = type.getSuperclass();
		}
		return type != null;
	}

	/** Return whether a call of a method passes an advisor. */
	public static boolean appliesTo(Advisor advisor, LockedMethod method) {
		return appliesTo(advisor, method.method(), method.type());
	}

	public static boolean appliesTo(Advisor advisor, Method method, Class<?> type) {
		return !(advisor instanceof PointcutAdvisor conditional)
				|| (conditional.getPointcut().getClassFilter().matches(type)
						&& conditional.getPointcut().getMethodMatcher().matches(method, type));
	}

}
