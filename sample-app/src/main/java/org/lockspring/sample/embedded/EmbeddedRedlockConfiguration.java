package org.lockspring.sample.embedded;

import java.io.IOException;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.redis.RedlockBackend;

import org.springframework.boot.autoconfigure.AbstractDependsOnBeanFactoryPostProcessor;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.core.env.Environment;

/**
 * Servers for the profile {@code redlock}, before anybody connects to them.
 */
@Configuration(proxyBeanMethods = false)
@Profile("redlock")
class EmbeddedRedlockConfiguration {

	private static final Log logger = LogFactory.getLog(EmbeddedRedlockConfiguration.class);

	@Bean
	EmbeddedRedlock embeddedRedlock(Environment environment) throws IOException {
		EmbeddedRedlock servers = new EmbeddedRedlock(
				Binder.get(environment).bind("lock.redlock.nodes", Bindable.listOf(String.class)).get());
		logger.info("Redlock servers: " + servers);
		return servers;
	}

	@Bean
	static ServersFirst serversFirst() {
		return new ServersFirst();
	}

	static class ServersFirst extends AbstractDependsOnBeanFactoryPostProcessor {

		ServersFirst() {
			super(RedlockBackend.class, EmbeddedRedlock.class);
		}

	}

}
