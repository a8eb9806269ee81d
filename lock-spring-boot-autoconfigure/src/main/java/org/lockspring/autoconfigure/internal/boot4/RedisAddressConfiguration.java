package org.lockspring.autoconfigure.internal.boot4;

import java.util.List;
import java.util.stream.Collectors;

import org.lockspring.autoconfigure.internal.boot.RedisAddress;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails.Node;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Finds the address of the application's Redis. */
@Configuration(proxyBeanMethods = false)
class RedisAddressConfiguration implements AopInfrastructureBean {

	@Bean
	RedisAddress distributedLockRedisAddress(ObjectProvider<DataRedisConnectionDetails> connectionDetails) {
		DataRedisConnectionDetails details = connectionDetails.getIfUnique();
		return (details != null) ? new RedisAddress(describe(details)) : RedisAddress.UNKNOWN;
	}

	private static String describe(DataRedisConnectionDetails details) {
		if (details.getSentinel() != null) {
			return "sentinel " + nodes(details.getSentinel().getNodes());
		}
		if (details.getCluster() != null) {
			return "cluster " + nodes(details.getCluster().getNodes());
		}
		if (details.getMasterReplica() != null) {
			return nodes(details.getMasterReplica().getNodes());
		}
		DataRedisConnectionDetails.Standalone standalone = details.getStandalone();
		return (standalone != null) ? standalone.getHost() + ":" + standalone.getPort() : "an unknown address";
	}

	private static String nodes(List<Node> nodes) {
		return nodes.stream().map((node) -> node.host() + ":" + node.port()).collect(Collectors.joining(","));
	}

}
