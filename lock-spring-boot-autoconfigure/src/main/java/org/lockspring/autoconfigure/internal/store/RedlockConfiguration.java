package org.lockspring.autoconfigure.internal.store;

import java.util.List;
import java.util.Optional;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.autoconfigure.internal.LockProperties;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnLocksEnabled;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnRealStores;
import org.lockspring.autoconfigure.internal.condition.OnListCondition;
import org.lockspring.core.LockSettings;
import org.lockspring.redis.RedlockBackend;
import org.lockspring.redis.RedlockSettings;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;

/**
 * Configures the backend 'redlock'. It has connections of its own, because those of the
 * application lead to a single Redis.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(RedisClient.class)
@ConditionalOnLocksEnabled
@ConditionalOnRealStores
@Conditional(RedlockConfiguration.OnNodes.class)
public class RedlockConfiguration implements AopInfrastructureBean {

	@Bean
	@ConditionalOnMissingBean
	RedlockBackend distributedLockRedlockBackend(LockProperties lockProperties, LockSettings settings,
			ObjectProvider<SslBundles> sslBundles) {
		LockProperties.Redlock properties = lockProperties.redlock();
		SslBundle bundle = properties.ssl().resolve(sslBundles);
		List<RedisURI> nodes = properties.nodes().stream().map((uri) -> node(uri, bundle != null)).toList();
		RedlockSettings defaults = new RedlockSettings(nodes, settings.namespace());
		Integer quorum = properties.quorum();
		return new RedlockBackend(
				new RedlockSettings(nodes, (quorum != null) ? quorum : defaults.quorum(), properties.nodeTimeout(),
						properties.quarantine(), properties.bootstrap(), properties.confirm(), settings.namespace()),
				(bundle != null) ? sslOptions(bundle) : null);
	}

	private static RedisURI node(String uri, boolean ssl) {
		try {
			RedisURI node = RedisURI.create(uri);
			return ssl ? RedisURI.builder(node).withSsl(true).build() : node;
		}
		catch (IllegalArgumentException ex) {
			// The message does not include the URI, which may contain a password
			throw new InvalidLockDefinitionException("lock.redlock.nodes", "one of the URIs is not valid",
					"Write each URI as redis://user:password@host:port or rediss://host:port");
		}
	}

	private static SslOptions sslOptions(SslBundle bundle) {
		SslOptions.Builder options = SslOptions.builder()
			.keyManager(bundle.getManagers().getKeyManagerFactory())
			.trustManager(bundle.getManagers().getTrustManagerFactory());
		Optional.ofNullable(bundle.getOptions().getEnabledProtocols()).ifPresent(options::protocols);
		Optional.ofNullable(bundle.getOptions().getCiphers()).ifPresent(options::cipherSuites);
		return options.build();
	}

	static class OnNodes extends OnListCondition {

		OnNodes() {
			super("lock.redlock.nodes");
		}

	}

}
