package org.lockspring.boot3.internal;

import java.util.List;
import java.util.stream.Collectors;

import org.lockspring.autoconfigure.internal.boot.RedisAddress;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.data.redis.RedisConnectionDetails;
import org.springframework.boot.autoconfigure.data.redis.RedisConnectionDetails.Node;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Finds the address of the application's Redis. */
@Configuration(proxyBeanMethods = false)
class RedisAddressConfiguration implements AopInfrastructureBean {

	@Bean
	RedisAddress distributedLockRedisAddress(ObjectProvider<RedisConnectionDetails> connectionDetails) {
		RedisConnectionDetails details = connectionDetails.getIfUnique();
		return (details != null) ? new RedisAddress(describe(details)) : RedisAddress.UNKNOWN;
	}

	private static String describe(RedisConnectionDetails details) {
		if (details.getSentinel() != null) {
			return "sentinel " + nodes(details.getSentinel().getNodes());
		}
		if (details.getCluster() != null) {
			return "cluster " + nodes(details.getCluster().getNodes());
		}
		RedisConnectionDetails.Standalone standalone = details.getStandalone();
		return (standalone != null) ? standalone.getHost() + ":" + standalone.getPort() : "an unknown address";
	}

	private static String nodes(List<Node> nodes) {
		return nodes.stream().map((node) -> node.host() + ":" + node.port()).collect(Collectors.joining(","));
	}

}
