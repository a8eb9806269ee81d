package org.lockspring.autoconfigure.internal.annotation;

import org.lockspring.annotation.internal.call.AdviceChain;

import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.annotation.Role;

/**
 * Puts a {@code Position} behind later advice of a proxy, such as method validation. It
 * has no order, so that it runs after the post-processors that add it.
 */
@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
final class LastAdvicePostProcessor implements BeanPostProcessor, AopInfrastructureBean {

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		for (Object current = bean; current instanceof Advised proxy; current = AopProxyUtils
			.getSingletonTarget(proxy)) {
			if (!proxy.isFrozen()) {
				AdviceChain.complete(proxy);
			}
		}
		return bean;
	}

}
