package org.lockspring.internal.check;

import java.util.Objects;
import java.util.stream.Stream;

import jakarta.persistence.EntityManagerFactory;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;

/** Warns about a JPA provider whose entities a lock cannot refresh. */

public record JpaProviderCheck(BeanFactory beanFactory) implements BeanPostProcessor, AopInfrastructureBean {

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		if (bean instanceof EntityManagerFactory) {
			Class<?> provider = provider(bean).getClass();
			if (Stream.<Class<?>>iterate(provider, Objects::nonNull, Class::getSuperclass)
				.noneMatch((type) -> type.getName().startsWith("org.hibernate."))) {
				Reporter.of(this.beanFactory)
					.suspect(Risk.JPA_PROVIDER, beanName,
							("it uses the JPA provider %s. A lock refreshes entities and bypasses the shared cache only with "
									+ "Hibernate, so a locked method can overwrite newer data")
								.formatted(provider.getName()),
							"Add @Version to the entities, or set jakarta.persistence.sharedCache.mode=NONE and load them only under the lock");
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
