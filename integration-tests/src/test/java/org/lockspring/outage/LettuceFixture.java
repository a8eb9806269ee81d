package org.lockspring.outage;

import java.time.Duration;
import java.util.function.Consumer;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import org.apache.commons.pool2.impl.GenericObjectPoolConfig;
import org.lockspring.LockMode;
import org.lockspring.backend.LockAttempt;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.redis.RedisLockBackend;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;

import org.springframework.aop.scope.ScopedProxyFactoryBean;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration.LettuceClientConfigurationBuilder;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettucePoolingClientConfiguration;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.awaitility.Awaitility.await;

/** Locks on the factories that applications build. */
abstract class LettuceFixture extends OutageFixture {

	static final Duration TIMEOUT = Duration.ofSeconds(2);

	static final String LEFT = "so the locks use their own";

	static final String RETURNED = "The locks use the application's connection to Redis again";

	RedisLockBackend backend(LettuceConnectionFactory factory) {
		return closeAtTheEnd(new RedisLockBackend(factory, Duration.ofHours(1), "the relay"));
	}

	LockTemplate locks(RedisLockBackend backend) {
		LockTemplate locks = closeAtTheEnd(new LockTemplate(backend, new LockSettings(this.namespace)));
		recover(locks);
		return locks;
	}

	LettuceConnectionFactory factory(Setup setup, int port) {
		return factory(setup, port, (client) -> {
		});
	}

	LettuceConnectionFactory factory(Setup setup, int port, Consumer<LettuceClientConfigurationBuilder> customizer) {
		var client = switch (setup) {
			case PLAIN, VALIDATED -> LettuceClientConfiguration.builder();
			case POOLED -> LettucePoolingClientConfiguration.builder();
			case UNSHARED -> LettucePoolingClientConfiguration.builder().poolConfig(oneIdleConnection());
			case REPLICA_READS -> LettuceClientConfiguration.builder().readFrom(ReadFrom.REPLICA_PREFERRED);
			case NO_RECONNECT -> LettuceClientConfiguration.builder()
				.clientOptions(ClientOptions.builder().autoReconnect(false).build());
		};
		customizer.accept(client.commandTimeout(TIMEOUT));
		var address = (setup == Setup.REPLICA_READS) ? new RedisStaticMasterReplicaConfiguration("127.0.0.1", port)
				: new RedisStandaloneConfiguration("127.0.0.1", port);
		address.setDatabase(3);
		LettuceConnectionFactory factory = new LettuceConnectionFactory(address, client.build());
		factory.setShareNativeConnection(setup != Setup.UNSHARED);
		factory.setValidateConnection(setup == Setup.VALIDATED);
		return started(factory);
	}

	/** A probe can enlarge the pool, which would look like a connection of the locks. */
	private static <T> GenericObjectPoolConfig<T> oneIdleConnection() {
		GenericObjectPoolConfig<T> pool = new GenericObjectPoolConfig<>();
		pool.setMaxIdle(1);
		return pool;
	}

	LettuceConnectionFactory started(LettuceConnectionFactory factory) {
		factory.start();
		closeAtTheEnd(factory::destroy);
		return factory;
	}

	/** Return the proxy that a bean with a scope gets. */
	static LettuceConnectionFactory scoped(LettuceConnectionFactory target) {
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
		beans.registerSingleton("target", target);
		ScopedProxyFactoryBean proxy = new ScopedProxyFactoryBean();
		proxy.setTargetBeanName("target");
		proxy.setBeanFactory(beans);
		return (LettuceConnectionFactory) proxy.getObject();
	}

	/** Use a connection beside the shared one. A pool then keeps it. */
	static void pipeline(LettuceConnectionFactory factory) {
		new StringRedisTemplate(factory)
			.executePipelined((RedisCallback<?>) (connection) -> connection.keyCommands().del(new byte[1]));
	}

	LockAttempt attempt(String owner) {
		return new LockAttempt(name("job"), owner, LockMode.EFFICIENCY, LongTtl.VALUE, "'job'");
	}

	/**
	 * Move the address to another server, and leave the open connections on a replica.
	 */
	static void failOver(FaultProxy relay, RedisServer master, RedisServer next) {
		// A pending release would meet the replica first, and spare the next call
		await().until(() -> master.info("db3").isEmpty());
		relay.retarget(next.port());
		master.command("REPLICAOF", "127.0.0.1", String.valueOf(next.port()));
	}

	enum Setup {

		PLAIN, POOLED, UNSHARED, REPLICA_READS, VALIDATED, NO_RECONNECT

	}

}
