package org.lockspring.jdbc.internal.transaction;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.transaction.interceptor.BeanFactoryTransactionAttributeSourceAdvisor;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.util.ClassUtils;

/**
 * Lets a {@code @Transactional} method behave as the owner of its transaction although
 * the library has begun it: {@code setRollbackOnly()} causes no
 * {@code UnexpectedRollbackException}, {@code NESTED} needs no savepoint, and
 * {@code REQUIRES_NEW} begins no second transaction. Decorates the transaction advice of
 * proxies, so it has no effect on frozen proxies or with AspectJ weaving.
 *
 * @since 0.1.0
 */
public final class JoiningMethods implements SmartInstantiationAwareBeanPostProcessor, AopInfrastructureBean {

	/** By name, because that package is in a higher layer. */
	private static final String LOCK_ADVICE = "org.lockspring.annotation.internal.call.LockInterceptor";

	private final Predicate<Class<?>> affected;

	/** Whether the methods of a bean join, by the bean's class and name. */
	private final Map<Class<?>, Map<String, Boolean>> beans = new ConcurrentHashMap<>();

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
		boolean joins = bean instanceof Advised proxy && !proxy.isFrozen() && decorate(proxy);
		// A scoped proxy only passes calls on. After an early reference, the bean comes
		// again without its proxy
		if (!(bean instanceof AopInfrastructureBean)) {
			this.beans
				.computeIfAbsent(ClassUtils.getUserClass(AopUtils.getTargetClass(bean)),
						(type) -> new ConcurrentHashMap<>())
				.merge(beanName, joins, Boolean::logicalOr);
		}
		return bean;
	}

	/** Return whether a lock precedes the decorated advice. */
	private boolean decorate(Advised proxy) {
		boolean locked = false;
		boolean joins = false;
		for (Advisor advisor : proxy.getAdvisors()) {
			locked |= advisor.getAdvice().getClass().getName().equals(LOCK_ADVICE);
			if (advisor instanceof BeanFactoryTransactionAttributeSourceAdvisor original
					&& original.getAdvice() instanceof TransactionInterceptor advice
					&& this.affected.test(AopUtils.getTargetClass(proxy))) {
				DefaultPointcutAdvisor decorated = new DefaultPointcutAdvisor(original.getPointcut(),
						new JoiningInterceptor(advice));
				decorated.setOrder(original.getOrder());
				proxy.replaceAdvisor(original, decorated);
				joins = locked;
			}
		}
		return joins;
	}

	/**
	 * Return whether the methods of a class join the library's transaction, whatever they
	 * declare.
	 * @return empty if no bean of the class has been created yet
	 */
	Optional<Boolean> joins(Class<?> type) {
		return Optional.ofNullable(this.beans.get(ClassUtils.getUserClass(type)))
			.map((names) -> !names.containsValue(false));
	}

}
