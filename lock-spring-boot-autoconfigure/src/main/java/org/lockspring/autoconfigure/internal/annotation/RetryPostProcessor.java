package org.lockspring.autoconfigure.internal.annotation;

import java.lang.reflect.Method;
import java.util.List;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.internal.call.LockAdvisors;
import org.lockspring.annotation.internal.call.LockInterceptor;
import org.lockspring.annotation.internal.call.RetryInterceptor;
import org.lockspring.annotation.internal.method.LockDeclarations;
import org.lockspring.annotation.internal.method.LockedMethods;
import org.lockspring.internal.Memo;

import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.annotation.Role;

/**
 * Puts a {@link RetryInterceptor} directly outside of {@code @Retryable}, for methods
 * whose locks have a {@code minHold} and lie inside of it. It has no order, so that it
 * runs after the post-processors that add the other advice.
 */
@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
final class RetryPostProcessor implements BeanPostProcessor, SmartInitializingSingleton, AopInfrastructureBean {

	private final ObjectProvider<LockDefinitionValidator> definitions;

	private final Supplier<LockedMethods> methods;

	private final RetryInterceptor interceptor;

	RetryPostProcessor(BeanFactory beanFactory) {
		this.definitions = beanFactory.getBeanProvider(LockDefinitionValidator.class);
		this.methods = Memo.of(() -> beanFactory.getBean(LockDefinitionValidator.class).lockedMethods());
		this.interceptor = new RetryInterceptor(this.methods);
	}

	/** The first call may be on an event loop, which must not search for a bean. */
	@Override
	public void afterSingletonsInstantiated() {
		if (this.definitions.getIfUnique() != null) {
			var unused = this.methods.get();
		}
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		if (!(bean instanceof Advised) || !LockDeclarations.mayContain(AopProxyUtils.ultimateTargetClass(bean))) {
			return bean;
		}
		List<Advisor> retries = LockAdvisors.of(bean)
			.stream()
			.takeWhile((advisor) -> !(advisor.getAdvice() instanceof LockInterceptor))
			.filter((advisor) -> LockAdvisors.isRetrying(advisor.getAdvice()))
			.toList();
		Advised proxy = retries.isEmpty() ? null : proxyWith(retries.get(0), bean);
		if (proxy != null && !proxy.isFrozen()) {
			Advisor advisor = new StaticMethodMatcherPointcutAdvisor(this.interceptor) {

				@Override
				public boolean matches(Method method, Class<?> targetClass) {
					return LockDeclarations.find(method, targetClass)
						.stream()
						.anyMatch((declaration) -> !declaration.getString("minHold").isEmpty())
							&& retries.stream().anyMatch((retry) -> LockAdvisors.appliesTo(retry, method, targetClass));
				}

			};
			if (AopUtils.canApply(advisor, AopProxyUtils.ultimateTargetClass(bean))) {
				proxy.addAdvisor(proxy.indexOf(retries.get(0)), advisor);
			}
		}
		return bean;
	}

	private static @Nullable Advised proxyWith(Advisor advisor, @Nullable Object bean) {
		if (!(bean instanceof Advised proxy)) {
			return null;
		}
		return (proxy.indexOf(advisor) >= 0) ? proxy : proxyWith(advisor, AopProxyUtils.getSingletonTarget(proxy));
	}

}
