package org.lockspring.autoconfigure;

import java.util.Objects;
import java.util.stream.Stream;

import jakarta.persistence.EntityManagerFactory;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;

/** Warns about a JPA provider whose entities a lock cannot refresh. */
@ConditionalOnClass({ EntityManagerFactoryInfo.class, EntityManagerFactory.class })
@ConditionalOnSwitch(name = "lock.jpa.refresh", matchIfMissing = true)
record JpaProviderCheck() implements BeanPostProcessor, AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(JpaProviderCheck.class);

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		if (bean instanceof EntityManagerFactory) {
			Class<?> provider = provider(bean).getClass();
			if (Stream.<Class<?>>iterate(provider, Objects::nonNull, Class::getSuperclass)
				.noneMatch((type) -> type.getName().startsWith("org.hibernate."))) {
				logger
					.warn(("The bean '%s' uses the JPA provider %s. A lock refreshes entities and bypasses the shared "
							+ "cache only with Hibernate, so a locked method can overwrite newer data. Add @Version to the "
							+ "entities, or set jakarta.persistence.sharedCache.mode=NONE and load them only under the "
							+ "lock. Then set lock.jpa.refresh=false, which turns this warning off")
						.formatted(beanName, provider.getName()));
			}
		}
		return bean;
	}

	/** The native factory is the last resort: it may still start in the background. */
	private static Object provider(Object factory) {
		return (factory instanceof EntityManagerFactoryInfo info)
				? Objects.requireNonNullElseGet(info.getPersistenceProvider(), info::getNativeEntityManagerFactory)
				: factory;
	}

}
