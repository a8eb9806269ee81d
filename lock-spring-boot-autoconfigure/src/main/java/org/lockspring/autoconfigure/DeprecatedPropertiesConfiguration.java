package org.lockspring.autoconfigure;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.jdbc.init.DatabaseInitializationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/**
 * Provides the deprecated property types to applications that inject them. They are no
 * {@code @ConfigurationProperties}, which would list each property twice in the metadata.
 */
@Lazy
@Configuration(proxyBeanMethods = false)
@SuppressWarnings("deprecation")
class DeprecatedPropertiesConfiguration implements AopInfrastructureBean {

	@Bean
	@ConditionalOnMissingBean
	LockAnnotationProperties distributedLockAnnotationProperties(LockProperties properties) {
		LockProperties.Annotation annotation = properties.annotation();
		return new LockAnnotationProperties(LockAnnotationProperties.Mode.valueOf(annotation.mode().name()),
				annotation.order());
	}

	@Bean
	@ConditionalOnMissingBean
	LockFencingProperties distributedLockFencingProperties(LockProperties properties) {
		return new LockFencingProperties(properties.fencing().claimOnAcquire(), properties.fencing().claimTimeout());
	}

	@Bean
	@ConditionalOnMissingBean
	LockRedlockProperties distributedLockRedlockProperties(LockProperties properties) {
		LockProperties.Redlock redlock = properties.redlock();
		return new LockRedlockProperties(redlock.nodes(), redlock.quorum(), redlock.nodeTimeout(), redlock.quarantine(),
				redlock.bootstrap(), redlock.confirm(), new LockRedlockProperties.Ssl(redlock.ssl().bundle()));
	}

	@Bean
	@ConditionalOnMissingBean
	LockEtcdProperties distributedLockEtcdProperties(LockProperties properties) {
		LockProperties.Etcd etcd = properties.etcd();
		return new LockEtcdProperties(etcd.endpoints(), etcd.user(), etcd.password(), etcd.timeout(),
				new LockEtcdProperties.Ssl(etcd.ssl().bundle()));
	}

	@Bean
	@ConditionalOnMissingBean
	LockZooKeeperProperties distributedLockZooKeeperProperties(LockProperties properties) {
		LockProperties.ZooKeeper zookeeper = properties.zookeeper();
		return new LockZooKeeperProperties(zookeeper.connectString().isEmpty() ? null : zookeeper.connectString(),
				zookeeper.sessionTimeout(), zookeeper.timeout(), zookeeper.user(), zookeeper.password());
	}

	@Lazy
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(DatabaseInitializationProperties.class)
	static class Jdbc implements AopInfrastructureBean {

		@Bean
		@ConditionalOnMissingBean
		LockJdbcProperties distributedLockJdbcProperties(Environment environment) {
			return Binder.get(environment).bindOrCreate("lock.jdbc", LockJdbcProperties.class);
		}

		@Bean
		@ConditionalOnMissingBean
		LockFencingJdbcProperties distributedLockFencingJdbcProperties(Environment environment) {
			return Binder.get(environment).bindOrCreate("lock.fencing.jdbc", LockFencingJdbcProperties.class);
		}

	}

}
