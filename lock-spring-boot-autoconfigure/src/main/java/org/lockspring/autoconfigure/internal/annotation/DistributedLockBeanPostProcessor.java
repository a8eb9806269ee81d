package org.lockspring.autoconfigure.internal.annotation;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.DistributedLockAspect;
import org.lockspring.annotation.internal.call.AdviceChain;
import org.lockspring.annotation.internal.call.LockInterceptor;
import org.lockspring.annotation.internal.call.Weaving;
import org.lockspring.annotation.internal.method.LockDeclarations;
import org.lockspring.internal.report.Reporter;
import org.lockspring.messaging.internal.ListenerCalls;
import org.lockspring.web.internal.CurrentRequest;
import org.lockspring.web.internal.submission.SubmissionPlanner;

import org.springframework.aop.config.AopConfigUtils;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.beans.MutablePropertyValues;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.annotation.AdviceMode;
import org.springframework.core.Ordered;
import org.springframework.util.ClassUtils;

/**
 * Creates a proxy around each bean with {@link DistributedLock} methods. If the bean has
 * a proxy already, the lock is added to it outside of transactions and aspects. Only
 * Spring Security's check of the caller precedes it, unless other advice precedes that in
 * turn. A transaction that the library begins follows the aspects that precede
 * {@code @Transactional}, and contains post-authorization and caching.
 * <p>
 * The {@linkplain #setOrder order} is that of this post-processor, not of an advisor: a
 * post-processor with a larger number is applied later, and its advice lies further
 * <em>outside</em>. The default is below the post-processors of {@code @Retryable} and
 * {@code @Async}. A call therefore passes Async, Retry, Lock, and Transaction, in this
 * order.
 *
 * @since 0.1.0
 */
public final class DistributedLockBeanPostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor
		implements DisposableBean {

	/**
	 * The default order.
	 */
	public static final int DEFAULT_ORDER = Ordered.LOWEST_PRECEDENCE - 2;

	private final AdviceMode mode;

	private final Set<String> advisedBeans = ConcurrentHashMap.newKeySet();

	private final Map<String, Object> earlyReferences = new ConcurrentHashMap<>();

	@SuppressWarnings("NullAway.Init") // created with the bean factory
	private LockInterceptor interceptor;

	@SuppressWarnings("NullAway.Init")
	private ProxiedClasses classes;

	@SuppressWarnings("NullAway.Init")
	private BeanFactory container;

	private final Reporter reporter;

	/**
	 * Create a post-processor. It obtains the beans that acquire the locks from the bean
	 * factory at the first locked call.
	 * @param mode {@code PROXY} to create proxies, or {@code ASPECTJ} to create none and
	 * connect {@link DistributedLockAspect} to the application context
	 */
	public DistributedLockBeanPostProcessor(AdviceMode mode, Reporter reporter) {
		this.reporter = reporter;
		this.mode = mode;
		setBeforeExistingAdvisors(true);
		setOrder(DEFAULT_ORDER);
	}

	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		super.setBeanFactory(beanFactory);
		followProxySettings(beanFactory);
		ConfigurableBeanFactory beans = (ConfigurableBeanFactory) beanFactory;
		this.interceptor = new LockInterceptor(beans, this.mode, new SubmissionPlanner(beans, this.reporter),
				new ListenerCalls(this.reporter, CurrentRequest::exists), this.reporter);
		this.container = beanFactory;
		this.classes = new ProxiedClasses(this.interceptor.methods(), this.reporter);
		if (this.mode == AdviceMode.ASPECTJ) {
			Weaving.connect(this.interceptor);
			return;
		}
		StaticMethodMatcherPointcutAdvisor advisor = new StaticMethodMatcherPointcutAdvisor(this.interceptor) {

			@Override
			public boolean matches(Method method, Class<?> targetClass) {
				return !LockDeclarations.find(method, targetClass).isEmpty();
			}

		};
		advisor.setClassFilter(LockDeclarations::mayContain);
		this.advisor = advisor;
	}

	/**
	 * Create the same kind of proxy as for other advice. Spring Framework 7 shares these
	 * settings itself; version 6 keeps them in the definition of its own post-processor.
	 */
	private void followProxySettings(BeanFactory beanFactory) {
		String creator = AopConfigUtils.AUTO_PROXY_CREATOR_BEAN_NAME;
		if (beanFactory instanceof ConfigurableListableBeanFactory beans && beans.containsBeanDefinition(creator)) {
			MutablePropertyValues settings = beans.getBeanDefinition(creator).getPropertyValues();
			if (Boolean.TRUE.equals(settings.get("proxyTargetClass"))) {
				setProxyTargetClass(true);
			}
			if (Boolean.TRUE.equals(settings.get("exposeProxy"))) {
				setExposeProxy(true);
			}
		}
	}

	@Override
	public void destroy() {
		if (this.mode == AdviceMode.ASPECTJ) {
			Weaving.disconnect(this.interceptor);
		}
	}

	@Override
	public boolean postProcessAfterInstantiation(Object bean, String beanName) {
		this.earlyReferences.remove(beanName); // from an earlier attempt that failed
		return true;
	}

	/**
	 * Create the proxy of a bean that is not complete yet, because a circular reference
	 * needs it. The bean factory exposes the same proxy at the end.
	 */
	@Override
	public Object getEarlyBeanReference(Object bean, String beanName) {
		Object reference = lock(bean, beanName);
		if (isLocked(reference)) {
			this.earlyReferences.put(beanName, reference);
		}
		return reference;
	}

	@Override
	@SuppressWarnings("ReferenceEquality") // a bean may equal another
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		Object early = this.earlyReferences.get(beanName);
		if (early != null && AopProxyUtils.getSingletonTarget(early) == bean) {
			return bean;
		}
		Object processed = lock(bean, beanName);
		if (isLocked(processed)) {
			this.advisedBeans.add(beanName);
		}
		return processed;
	}

	private Object lock(Object bean, String beanName) {
		Object processed = super.postProcessAfterInitialization(bean, beanName);
		if (this.advisor != null && processed instanceof Advised proxy && !proxy.isFrozen()
				&& proxy.indexOf(this.advisor) >= 0) {
			AdviceChain.arrange(proxy, this.advisor, this.interceptor);
		}
		if (isLocked(processed)) {
			this.classes.add(ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(processed)),
					!AopUtils.isJdkDynamicProxy(processed), this.container.containsBean(beanName));
		}
		return processed;
	}

	private static boolean isLocked(Object bean) {
		return bean instanceof Advised advised && Stream.of(advised.getAdvisors())
			.anyMatch((advisor) -> advisor.getAdvice() instanceof LockInterceptor);
	}

	@Override
	protected ProxyFactory prepareProxyFactory(Object bean, String beanName) {
		ProxyFactory proxyFactory = super.prepareProxyFactory(bean, beanName);
		Class<?> type = bean.getClass();
		boolean subclassed = proxyFactory.isProxyTargetClass() || ClassUtils.getAllInterfacesForClass(type).length == 0;
		if (subclassed && Modifier.isFinal(type.getModifiers()) && !Proxy.isProxyClass(type)
				&& !ClassUtils.isLambdaClass(type)) {
			throw new InvalidLockDefinitionException(type.getName(),
					"the class is final, so Spring cannot create the proxy that acquires its locks",
					"Remove 'final', or give it an interface and set spring.aop.proxy-target-class=false");
		}
		return proxyFactory;
	}

	AdviceMode mode() {
		return this.mode;
	}

	ProxiedClasses classes() {
		return this.classes;
	}

	LockInterceptor interceptor() {
		return this.interceptor;
	}

	/**
	 * Return whether this post-processor added the locks to a bean, even if another one
	 * wrapped the bean later.
	 */
	boolean hasAdvised(String beanName) {
		return this.advisedBeans.contains(beanName);
	}

	/**
	 * Return whether other beans hold a different object for this bean, because a
	 * circular reference gave it to them before the bean was complete.
	 */
	@SuppressWarnings("ReferenceEquality") // a proxy may equal its target
	boolean isHeldIncomplete(String beanName, Object bean) {
		Object early = this.earlyReferences.get(beanName);
		return early != null && early != bean;
	}

}
