package org.lockspring.autoconfigure.internal.boot;

import java.lang.reflect.Modifier;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Supplier;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Replaces a builder of HTTP connections with one whose requests get tokens. Spring
 * Boot's customizers would not reach a builder that the application declares. Builders
 * that Spring Boot does not provide stay as they are, and are reported at startup.
 *
 * @param <T> the interface of the builders
 * @param beans has the definitions of the beans
 * @param type the interface of the builders
 * @param hosts supplies the hosts that receive tokens
 * @param fence returns the replacement for a builder and these hosts
 */
public record BuilderFencing<T>(ConfigurableListableBeanFactory beans, Class<? super T> type,
		Supplier<List<String>> hosts,
		BiFunction<T, List<String>, T> fence) implements BeanPostProcessor, AopInfrastructureBean {

	@Override
	@SuppressWarnings("unchecked")
	public Object postProcessAfterInitialization(Object bean, String name) {
		if (!this.type.isInstance(bean) || !canTurnOffRedirects(bean.getClass()) || !isDeclaredAsInterface(name)) {
			return bean;
		}
		List<String> receivers = this.hosts.get();
		return receivers.isEmpty() ? bean : this.fence.apply((T) bean, receivers);
	}

	/**
	 * Spring Boot has a public class for each HTTP library. Its reflective builder fails
	 * on that setting, and a builder of the application may ignore it.
	 */
	private boolean canTurnOffRedirects(Class<?> builder) {
		return Modifier.isPublic(builder.getModifiers()) && builder.getPackageName().equals(this.type.getPackageName());
	}

	/** Otherwise, the application may inject the bean by its class. */
	private boolean isDeclaredAsInterface(String name) {
		return this.beans.containsBeanDefinition(name)
				&& this.beans.getMergedBeanDefinition(name).getResolvableType().toClass().isAssignableFrom(this.type);
	}

}
