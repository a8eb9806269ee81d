package org.lockspring.outage;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.core.LockTemplate;
import org.lockspring.redis.RedisLockBackend;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisSentinel;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.RedisServers;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

/** A master that was replaced wakes up, and accepts writes until it is demoted. */
@Tag("slow")
@UsesServer("redis 7.0")
@ExtendWith(OutputCaptureExtension.class)
class FormerMasterTests extends LettuceFixture {

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void rivalIsRefusedUntilSentinelDemotesIt(boolean pooled, CapturedOutput output) {
		RedisSentinel sentinel = closeAtTheEnd(RedisSentinel.startManual());
		String[] properties = { "spring.data.redis.timeout=2s", "spring.data.redis.lettuce.pool.enabled=" + pooled,
				"spring.data.redis.sentinel.master=" + RedisSentinel.MASTER_NAME,
				"spring.data.redis.sentinel.nodes=" + sentinel.sentinel(), LongTtl.PROPERTY };
		LockTemplate holder = start(List.of(Redis.class), properties).getBean(LockTemplate.class);
		var second = start(List.of(Redis.class), properties);
		LockTemplate rival = second.getBean(LockTemplate.class);
		List.of(holder, rival).forEach(OutageFixture::recover);
		RedisServer former = sentinel.master();
		former.pause();
		sentinel.promoteReplica();
		List.of(holder, rival).forEach(OutageFixture::recover);
		Runnable assertRefused = () -> assertThatThrownBy(() -> rival.execute("job", (twice) -> true))
			.isInstanceOfAny(LockNotAcquiredException.class, LockUnavailableException.class);

		try (LockLease job = holder.acquireDetached(LockRequest.of("job"))) {
			int returns = returns(output);
			former.resume();
			// Until each instance has probed it several times
			await().until(() -> {
				assertRefused.run();
				return calls(former, "del") >= 12;
			});
			if (pooled) {
				// The pool returns the same connection
				second.getBean(LettuceConnectionFactory.class).resetConnection();
				assertRefused.run();
			}
			assertThat(returns(output)).isEqualTo(returns);

			sentinel.demoteFormerMaster();
			await().until(() -> returns(output) >= returns + 2);
			assertRefused.run();
			assertThat(holder.findHolder(job.key())).isPresent();
		}
		await().untilAsserted(() -> assertThat((List<?>) sentinel.master().command("KEYS", "*probe*")).isEmpty());
	}

	private static int returns(CapturedOutput output) {
		return StringUtils.countOccurrencesOf(output.getAll(), RETURNED);
	}

	private static long calls(RedisServer server, String command) {
		return Long.parseLong("0" + server.info("cmdstat_" + command).replaceAll("calls=(\\d+),.*", "$1"));
	}

	@Test
	void requestDoesNotFollowAnUnansweredOneToIt(CapturedOutput output) {
		RedisServers servers = closeAtTheEnd(RedisServers.start(2));
		FaultProxy former = servers.proxy(0);
		FaultProxy relay = closeAtTheEnd(FaultProxy.to("127.0.0.1", servers.server(1).port()));
		// The first request must not time out before the locks return
		LettuceConnectionFactory factory = factory(Setup.PLAIN, relay.port(),
				(client) -> client.commandTimeout(Duration.ofSeconds(4)));
		RedisLockBackend backend = backend(factory);
		LockTemplate locks = locks(backend);
		new StringRedisTemplate(factory).opsForValue().set(name("job"), "holder");
		relay.silence();
		relay.retarget(former.port());
		recover(locks);

		former.holdRequests();
		var unused = backend.withdraw(attempt("first"));
		relay.retarget(servers.server(1).port());
		relay.heal();
		await().untilAsserted(() -> assertThat(output).contains(RETURNED));
		CompletableFuture<Acquisition> second = backend.acquire(attempt("second")).toCompletableFuture();
		former.releaseRequests();

		assertThat(second.join()).isInstanceOf(Acquisition.Busy.class);
	}

}
