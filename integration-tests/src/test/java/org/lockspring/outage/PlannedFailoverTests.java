package org.lockspring.outage;

import java.time.Duration;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.RedisServers;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettucePoolingClientConfiguration;
import org.springframework.data.redis.core.ReactiveStringRedisTemplate;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** The address moves to another server, and the open connections stay on a replica. */
@Tag("slow")
@UsesServer("redis 7.0")
@ExtendWith(OutputCaptureExtension.class)
class PlannedFailoverTests extends LettuceFixture {

	private static final Duration PATIENCE = Duration.ofSeconds(30);

	private final RedisServers servers = closeAtTheEnd(RedisServers.start(2));

	private final FaultProxy relay = this.servers.proxy(0);

	private final RedisServer former = this.servers.server(0);

	private final RedisServer next = this.servers.server(1);

	@Test
	void unansweredQuitDoesNotReachTheNewMaster() {
		LettuceConnectionFactory factory = factory(Setup.PLAIN, this.relay.port(),
				(client) -> client.commandTimeout(PATIENCE));
		LockTemplate locks = locks(backend(factory));
		this.relay.onlyRequestsWith("QUIT").cutAfterRequest();
		failOver(this.relay, this.former, this.next);

		recover(locks);
		await().ignoreExceptions().until(() -> new StringRedisTemplate(factory).opsForValue().increment("n") > 0);

		assertThat(this.former.info("cmdstat_quit")).startsWith("calls=1,");
		assertThat(this.next.info("cmdstat_quit")).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void locksFollowAlthoughThePoolHasOnlyConnectionsToTheReplica(boolean readFrom, CapturedOutput output) {
		var client = LettucePoolingClientConfiguration.builder().commandTimeout(PATIENCE);
		LettuceConnectionFactory factory = readFrom
				? started(new LettuceConnectionFactory(
						new RedisStaticMasterReplicaConfiguration("127.0.0.1", this.relay.port()),
						client.readFrom(ReadFrom.REPLICA_PREFERRED).build()))
				: factory(Setup.POOLED, this.relay.port(), (builder) -> builder.commandTimeout(PATIENCE)
					.clientOptions(ClientOptions.builder().autoReconnect(false).build()));
		LockTemplate locks = locks(backend(factory));
		pipeline(factory);
		await().until(() -> this.former.info("db0").isEmpty());
		failOver(this.relay, this.former, this.next);

		assertThat(recover(locks)).isPositive();
		// Several probes of the application's connection
		await().during(Duration.ofSeconds(3)).until(() -> call(locks));

		assertThat(output).containsOnlyOnce(LEFT).doesNotContain(RETURNED, "is opened again");
	}

	@ParameterizedTest
	@EnumSource(names = { "PLAIN", "NO_RECONNECT" })
	void writesFollowBehindAScopedProxy(Setup setup) {
		LettuceConnectionFactory factory = scoped(
				factory(setup, this.relay.port(), (client) -> client.commandTimeout(PATIENCE)));
		LockTemplate locks = locks(backend(factory));
		ReactiveStringRedisTemplate reactive = new ReactiveStringRedisTemplate(factory);
		await().ignoreExceptions().until(() -> !reactive.hasKey("k").block(PATIENCE));
		failOver(this.relay, this.former, this.next);

		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> call(locks));
		recover(locks);

		await().ignoreExceptions().until(() -> reactive.opsForValue().set("k", "v").block(PATIENCE));
		await().ignoreExceptions().until(() -> new StringRedisTemplate(factory).delete("k"));
	}

}
