package org.lockspring.annotation.internal.cron;

import java.lang.reflect.Method;
import java.util.List;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.Advisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.interceptor.AsyncExecutionInterceptor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.util.ObjectUtils;

/**
 * Carries the ticks of one task from its scheduler to the thread on which {@code @Async}
 * continues the call.
 */
final class AsyncTicks {

	private static final ThreadLocal<@Nullable TakenTick> submitted = new ThreadLocal<>();

	/**
	 * A method with several schedules has an instance for each, and one gets the tick.
	 */
	private final String attribute = ObjectUtils.identityToString(this);

	private volatile boolean attached;

	/** Put advice on both sides of Spring's, if the method has that. */
	void attach(Object bean, Method method) {
		if (bean instanceof Advised proxy && !proxy.isFrozen()) {
			List<Advisor> advisors = List.of(proxy.getAdvisors());
			advisors.stream()
				.filter((advisor) -> advisor.getAdvice() instanceof AsyncExecutionInterceptor
						&& advisor instanceof PointcutAdvisor async
						&& async.getPointcut().getMethodMatcher().matches(method, AopUtils.getTargetClass(bean)))
				.findFirst()
				.map(advisors::indexOf)
				.ifPresent((index) -> {
					proxy.addAdvisor(index + 1, advisor(method, this::receive));
					proxy.addAdvisor(index, advisor(method, this::send));
					this.attached = true;
				});
		}
	}

	private static Advisor advisor(Method method, MethodInterceptor advice) {
		NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor(advice);
		advisor.setMappedName(method.getName());
		return advisor;
	}

	/** Run the task with a tick. */
	void submit(TakenTick tick, Runnable task) {
		// A synchronous job may call another one by hand
		submitted.set(this.attached ? tick : null);
		try {
			task.run();
		}
		finally {
			submitted.remove();
		}
	}

	private @Nullable Object send(MethodInvocation call) throws Throwable {
		((ProxyMethodInvocation) call).setUserAttribute(this.attribute, submitted.get());
		submitted.remove();
		return call.proceed();
	}

	private @Nullable Object receive(MethodInvocation call) throws Throwable {
		return (((ProxyMethodInvocation) call).getUserAttribute(this.attribute) instanceof TakenTick tick)
				? tick.follow(call::proceed) : call.proceed();
	}

}
