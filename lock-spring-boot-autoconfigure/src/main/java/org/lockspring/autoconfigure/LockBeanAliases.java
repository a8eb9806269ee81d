package org.lockspring.autoconfigure;

import java.util.Map;

import org.lockspring.annotation.LockDefinitionValidator;
import org.lockspring.internal.check.LockStartCheck;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Gives beans their short names as aliases, unless the application uses such a name
 * itself. Runs after all beans are defined, also those of other starters.
 * <p>
 * {@code lockRegistry} is no alias: code that uses Spring Integration expects another
 * type under that name.
 */
final class LockBeanAliases implements BeanFactoryPostProcessor, AopInfrastructureBean {

	private static final Map<String, String> NAMES = Map.ofEntries(Map.entry("lockTemplate", "distributedLockTemplate"),
			Map.entry("reactiveLockTemplate", "distributedLockReactiveTemplate"),
			Map.entry("lockSettings", "distributedLockSettings"), Map.entry("lockBackends", "distributedLockBackends"),
			Map.entry("lockShutdown", "distributedLockShutdown"),
			Map.entry("transactionFence", "distributedLockTransactionFence"),
			Map.entry("deferredRelease", "distributedLockDeferredRelease"),
			Map.entry("jdbcFencingGuard", "distributedLockJdbcFencingGuard"),
			Map.entry("memoryLockBackend", "distributedLockMemoryBackend"),
			Map.entry("redisLockBackend", "distributedLockRedisBackend"),
			Map.entry("redlockBackend", "distributedLockRedlockBackend"),
			Map.entry("jdbcLockBackend", "distributedLockJdbcBackend"),
			Map.entry("etcdLockBackend", "distributedLockEtcdBackend"),
			Map.entry("etcdConnectionDetails", "distributedLockEtcdConnectionDetails"),
			Map.entry("lockEtcdClient", "distributedLockEtcdClient"),
			Map.entry("zooKeeperLockBackend", "distributedLockZooKeeperBackend"),
			Map.entry("zooKeeperConnectionDetails", "distributedLockZooKeeperConnectionDetails"),
			Map.entry("lockCuratorFramework", "distributedLockCuratorFramework"),
			Map.entry("lockDataSourceScriptDatabaseInitializer", "distributedLockDataSourceScriptDatabaseInitializer"),
			Map.entry("lockFenceDataSourceScriptDatabaseInitializer",
					"distributedLockFenceDataSourceScriptDatabaseInitializer"),
			Map.entry("lockDefinitionValidator", LockDefinitionValidator.class.getName()),
			// Released names, which Spring derived from the names of classes
			Map.entry("org.lockspring.autoconfigure.LockStartCheck", LockStartCheck.class.getName()),
			Map.entry("org.lockspring.autoconfigure.KafkaProtection",
					"org.lockspring.internal.listener.kafka.KafkaProtection"),
			Map.entry("org.lockspring.internal.runtime.KafkaProtection",
					"org.lockspring.internal.listener.kafka.KafkaProtection"),
			Map.entry("org.lockspring.internal.runtime.RabbitProtection",
					"org.lockspring.internal.listener.rabbit.RabbitProtection"),
			Map.entry("org.lockspring.internal.runtime.JmsProtection",
					"org.lockspring.internal.listener.jms.JmsProtection"),
			Map.entry("org.lockspring.autoconfigure.JpaProviderCheck", "distributedLockJpaProviderCheck"), Map.entry(
					"org.lockspring.autoconfigure.LeaderElectionRegistrar", "distributedLockLeaderElectionRegistrar"));

	@Override
	public void postProcessBeanFactory(ConfigurableListableBeanFactory beanFactory) {
		NAMES.forEach((alias, name) -> {
			if (beanFactory.containsBeanDefinition(name) && !beanFactory.containsBean(alias)) {
				beanFactory.registerAlias(name, alias);
			}
		});
	}

}
