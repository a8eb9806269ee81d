package org.lockspring.autoconfigure;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.support.AbstractApplicationContext;

/**
 * Marks the library's beans as infrastructure if a post-processor of the application
 * makes Spring create them early, for example because it needs the database. They need no
 * post-processing, so Spring's warning would be a false alarm. Other beans keep their
 * role, because {@code /actuator/beans} hides infrastructure.
 */
final class EarlyBeans implements BeanFactoryPostProcessor, AopInfrastructureBean {

	@Override
	public void postProcessBeanFactory(ConfigurableListableBeanFactory beanFactory) {
		beanFactory.addBeanPostProcessor(new BeanPostProcessor() {

			@Override
			public Object postProcessBeforeInitialization(Object bean, String name) {
				// Spring registers the multicaster right after the last post-processor
				if (!beanFactory.containsSingleton(AbstractApplicationContext.APPLICATION_EVENT_MULTICASTER_BEAN_NAME)
						&& isOurs(bean, name) && beanFactory.containsBeanDefinition(name)) {
					beanFactory.getBeanDefinition(name).setRole(BeanDefinition.ROLE_INFRASTRUCTURE);
				}
				return bean;
			}

		});
	}

	private static boolean isOurs(Object bean, String name) {
		return name.startsWith("distributedLock")
				|| (bean instanceof AopInfrastructureBean && bean.getClass().getName().startsWith("org.lockspring."));
	}

}
