package org.lockspring.jdbc;

import java.util.function.Predicate;

import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.transaction.interceptor.BeanFactoryTransactionAttributeSourceAdvisor;
import org.springframework.transaction.interceptor.TransactionInterceptor;

/**
 * Lets a {@code @Transactional} method behave as the owner of its transaction although
 * the library has begun it: {@code setRollbackOnly()} causes no
 * {@code UnexpectedRollbackException}, and {@code NESTED} needs no savepoint. Decorates
 * the transaction advice of proxies, so it has no effect on frozen proxies or with
 * AspectJ weaving.
 *
 * @since 0.1.0
 */
public final class JoiningMethods implements SmartInstantiationAwareBeanPostProcessor, AopInfrastructureBean {

	private final Predicate<Class<?>> affected;

	/**
	 * Create a post-processor.
	 * @param affected whether a bean class has a method whose transaction the library
	 * begins
	 */
	public JoiningMethods(Predicate<Class<?>> affected) {
		this.affected = affected;
	}

	@Override
	public Object getEarlyBeanReference(Object bean, String beanName) {
		return postProcessAfterInitialization(bean, beanName);
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		if (bean instanceof Advised proxy && !proxy.isFrozen()) {
			for (Advisor advisor : proxy.getAdvisors()) {
				if (advisor instanceof BeanFactoryTransactionAttributeSourceAdvisor original
						&& original.getAdvice() instanceof TransactionInterceptor advice
						&& this.affected.test(AopUtils.getTargetClass(bean))) {
					DefaultPointcutAdvisor decorated = new DefaultPointcutAdvisor(original.getPointcut(),
							new JoiningInterceptor(advice));
					decorated.setOrder(original.getOrder());
					proxy.replaceAdvisor(original, decorated);
				}
			}
		}
		return bean;
	}

}
