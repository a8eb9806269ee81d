package org.lockspring.benchmarks;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/** The competitor in the applications of the whole jobs. */
@Configuration(proxyBeanMethods = false)
class RedissonConfiguration {

	@Bean
	@Lazy // only its own contestants connect
	Redisson redisson(@Value("${spring.data.redis.port}") int port) {
		return new Redisson(port, Contestants.TTL, false);
	}

}
