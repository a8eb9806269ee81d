package org.lockspring.autoconfigure;

import java.util.List;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;

/**
 * Declares the public initializers of tables as their superclass. On Spring Boot 3, their
 * deprecated constructors have parameters that cannot be loaded, and ahead-of-time
 * processing inspects the constructors of every bean's type.
 */
final class InitializerTypes implements BeanFactoryPostProcessor, AopInfrastructureBean {

	@Override
	public void postProcessBeanFactory(ConfigurableListableBeanFactory beanFactory) {
		for (Class<?> type : List.of(LockDataSourceScriptDatabaseInitializer.class,
				LockFenceDataSourceScriptDatabaseInitializer.class)) {
			for (String name : beanFactory.getBeanNamesForType(type, false, false)) {
				if (beanFactory.getBeanDefinition(name) instanceof RootBeanDefinition definition) {
					definition.setTargetType(LockTableInitializer.class);
				}
			}
		}
	}

}
