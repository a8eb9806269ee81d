package org.lockspring.outage;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import io.lettuce.core.resource.ClientResources;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockTemplate;
import org.lockspring.internal.Timeouts;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.RedisServers;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.ReactiveStringRedisTemplate;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** A planned failover demotes the master of an application with reactive commands. */
@Tag("slow")
@UsesServer("redis")
@ExtendWith(OutputCaptureExtension.class)
class ReactiveFailoverTests extends LettuceFixture {

	private static final Duration PATIENCE = Duration.ofSeconds(30);

	private final RedisServers servers = closeAtTheEnd(RedisServers.start(2));

	private final FaultProxy relay = this.servers.proxy(0);

	@ParameterizedTest
	@EnumSource(names = { "PLAIN", "POOLED", "REPLICA_READS", "NO_RECONNECT" })
	void commandsOnAnEventLoopSurviveAndAllWritesFollow(Setup setup, CapturedOutput output) {
		// An event loop for each connection, so that the blocked one has no lock requests
		ClientResources resources = ClientResources.builder().ioThreadPoolSize(32).build();
		closeAtTheEnd(() -> resources.shutdown().await());
		LettuceConnectionFactory factory = factory(setup, this.relay.port(),
				(client) -> client.clientResources(resources).commandTimeout(PATIENCE));
		LockTemplate locks = locks(backend(factory));
		ReactiveStringRedisTemplate redis = new ReactiveStringRedisTemplate(factory);
		redis.hasKey("k").block(PATIENCE);
		int connections = this.relay.connections();
		failOver(this.relay, this.servers.server(0), this.servers.server(1));

		CompletableFuture<Boolean> read = new CompletableFuture<>();
		CompletableFuture<Boolean> proceed = new CompletableFuture<>();
		CompletableFuture<Boolean> written = redis.hasKey("k").flatMap((found) -> {
			read.complete(true);
			Timeouts.await(proceed, PATIENCE);
			return redis.opsForValue().set("k", "v");
		}).onErrorReturn(false).toFuture();
		read.join();
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> call(locks));
		// Long enough for a reset to take the factory's lock
		await().during(Duration.ofMillis(300)).untilAsserted(() -> assertThat(output).contains("Redis is a replica"));
		proceed.complete(true);

		assertThat(written).succeedsWithin(PATIENCE);
		recover(locks);
		await().ignoreExceptions().until(() -> redis.opsForValue().set("reactive", "v").block(PATIENCE));
		new StringRedisTemplate(factory).opsForValue().set("blocking", "v");
		await().untilAsserted(() -> assertThat(this.relay.connections()).isEqualTo(connections));
	}

	@Test
	void connectionToTheNewMasterStaysOpen() {
		LettuceConnectionFactory factory = factory(Setup.PLAIN, this.relay.port());
		LockTemplate locks = locks(backend(factory));
		failOver(this.relay, this.servers.server(0), this.servers.server(1));
		new ReactiveStringRedisTemplate(factory).opsForValue().set("k", "v").block(PATIENCE);
		Object reactive = this.servers.server(1).command("CLIENT", "LIST", "TYPE", "normal");
		String id = String.valueOf(reactive)
			.lines()
			.filter((client) -> client.contains("cmd=set"))
			.findFirst()
			.orElseThrow()
			.split(" ", 2)[0];
		assertThat(recover(locks)).isPositive();
		await().during(Duration.ofMillis(300))
			.untilAsserted(
					() -> assertThat(this.servers.server(1).command("CLIENT", "LIST")).asString().contains(id + " "));
	}

}
