package org.lockspring.autoconfigure.internal.check;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

import org.lockspring.core.LockBackends;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Says why the locks are in the database although the application has a Redis client. The
 * locks work there, so this only warns. It looks for beans, because other libraries put
 * clients on the class path that nobody uses.
 *
 * @param named whether a property names the backend of either mode
 */
public record UnusedRedisCheck(ConfigurableListableBeanFactory beanFactory, boolean named,
		Reporter reporter) implements SmartInitializingSingleton, AopInfrastructureBean {

	private static final String FACTORY = "org.springframework.data.redis.connection.RedisConnectionFactory";

	private static final List<String> CLIENTS = List.of("org.redisson.api.RedissonClient",
			"io.lettuce.core.AbstractRedisClient", "redis.clients.jedis.UnifiedJedis", "redis.clients.jedis.util.Pool");

	private static final String STARTER = "org.springframework.boot:spring-boot-starter-data-redis";

	@Override
	public void afterSingletonsInstantiated() {
		if (!isDatabaseByDefault()) {
			return;
		}
		List<String> factories = beans(FACTORY).toList();
		List<String> clients = CLIENTS.stream().flatMap(this::beans).toList();
		if (factories.size() > 1) {
			report("none of the RedisConnectionFactory beans " + factories + " was chosen",
					"mark one with @LockRedisConnectionFactory, and depend on " + STARTER);
		}
		else if (!factories.isEmpty()) {
			report("Spring Boot's Redis module is missing, or the bean " + factories
					+ " was no candidate when the locks were configured",
					"depend on " + STARTER + ", and declare the bean in your own configuration with "
							+ "@LockRedisConnectionFactory");
		}
		else if (!clients.isEmpty()) {
			report("the backend 'redis' needs a RedisConnectionFactory bean, and cannot use the client " + clients,
					"add " + STARTER + ", and set spring.data.redis.*");
		}
	}

	/** An application that names a backend for either mode has made its choice. */
	private boolean isDatabaseByDefault() {
		return !this.named && this.beanFactory.containsBean("distributedLockBackends")
				&& this.beanFactory.containsBean("distributedLockJdbcBackend")
				&& this.beanFactory.getBean("distributedLockJdbcBackend")
					.equals(this.beanFactory.getBean(LockBackends.class).efficiency());
	}

	private Stream<String> beans(String type) {
		ClassLoader loader = this.beanFactory.getBeanClassLoader();
		return ClassUtils.isPresent(type, loader)
				? Arrays.stream(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(this.beanFactory,
						ClassUtils.resolveClassName(type, loader), true, false))
				: Stream.empty();
	}

	private void report(String reason, String remedy) {
		String efficiency = "lock.efficiency.backend";
		String correctness = "lock.correctness.backend";
		this.reporter.warn(Risk.UNUSED_REDIS, efficiency + " and " + correctness,
				"no backend is named, and the locks are in the database ('jdbc') and not in Redis, because " + reason,
				("To use Redis, %s; stop all instances for that change, because the two stores do not exclude each "
						+ "other. To keep the database, set %s=jdbc and %s=jdbc")
					.formatted(remedy, efficiency, correctness));
	}

}
