package org.lockspring.autoconfigure.internal.store;

import javax.sql.DataSource;

import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnBackend;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnLocksEnabled;
import org.lockspring.autoconfigure.internal.condition.LockBackendType;
import org.lockspring.backend.LockBackend;
import org.lockspring.mongodb.MongoLockBackend;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Fallback;
import org.springframework.data.mongodb.MongoDatabaseFactory;

/**
 * Configures the backend 'mongodb' if a property names it or the application has no other
 * store. This configuration must therefore follow that of 'jdbc'.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(value = MongoDatabaseFactory.class, name = "com.mongodb.client.MongoClient")
@ConditionalOnLocksEnabled
@ConditionalOnSingleCandidate(MongoDatabaseFactory.class)
@Conditional(MongoLockConfiguration.OnMongoBackend.class)
public class MongoLockConfiguration implements AopInfrastructureBean {

	@Bean
	@Fallback // a mode that does not name it keeps any other backend, even a later one
	@ConditionalOnMissingBean
	MongoLockBackend distributedLockMongoBackend(MongoDatabaseFactory factory, LockProperties properties) {
		return new MongoLockBackend(factory, properties.mongodb().retention(), properties.mongodb().timeout());
	}

	static class OnMongoBackend extends AnyNestedCondition {

		OnMongoBackend() {
			super(ConfigurationPhase.REGISTER_BEAN);
		}

		@ConditionalOnBackend(LockBackendType.MONGODB)
		static class Named {

		}

		/** Several connections without a primary one are no backend, but are a store. */
		@ConditionalOnMissingBean(value = { LockBackend.class, DataSource.class },
				type = "org.springframework.data.redis.connection.RedisConnectionFactory")
		static class NoOtherStore {

		}

	}

}
