package org.lockspring.redis;

import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.Entries;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Only some callers wait for the answer to a release. */
@UsesServer("redis")
class RedisReleaseTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	private final RedisServer server = RedisServer.start();

	private final FaultProxy proxy = FaultProxy.to(this.server);

	private LettuceConnectionFactory connections;

	private RedisLockBackend backend;

	@BeforeEach
	void open() {
		this.connections = Connections.lettuce(this.proxy.port(), TIMEOUT);
		this.backend = backend(this.connections);
		released(this.backend, LockMode.EFFICIENCY);
		released(this.backend, LockMode.CORRECTNESS);
	}

	@AfterEach
	void close() {
		this.proxy.heal();
		this.backend.close();
		this.connections.destroy();
		this.proxy.close();
		this.server.close();
	}

	@Test
	void releaseIsAnsweredLaterOnlyOverTheSharedLettuceConnection() {
		CompletionStage<Ownership> answer = releaseWithoutAnAnswer(this.backend).join();
		assertThat(answer.toCompletableFuture()).isNotDone();
		this.proxy.heal();
		assertThat(answer).succeedsWithin(TIMEOUT).isEqualTo(Ownership.HELD);
		LettuceConnectionFactory dedicated = Connections.lettuce(this.proxy.port(), TIMEOUT);
		dedicated.setShareNativeConnection(false);
		try (RedisLockBackend other = backend(dedicated)) {
			assertThatReleaseWaits(other);
		}
		finally {
			dedicated.destroy();
		}
		JedisConnectionFactory jedis = Connections.jedis(this.proxy.port(), TIMEOUT);
		try (RedisLockBackend other = backend(jedis)) {
			assertThatReleaseWaits(other);
		}
		finally {
			jedis.destroy();
		}
	}

	private void assertThatReleaseWaits(RedisLockBackend over) {
		CompletableFuture<CompletionStage<Ownership>> release = releaseWithoutAnAnswer(over);
		await().during(Duration.ofMillis(200)).until(() -> !release.isDone());
		this.proxy.heal();
		assertThat(release.join()).succeedsWithin(TIMEOUT).isEqualTo(Ownership.HELD);
	}

	/** Release a lock on another thread, while the request is held up on its way. */
	private CompletableFuture<CompletionStage<Ownership>> releaseWithoutAnAnswer(RedisLockBackend over) {
		released(over, LockMode.EFFICIENCY);
		LockEntry lease = granted(over, LockMode.EFFICIENCY, "app:{slow}");
		this.proxy.holdRequests();
		CompletableFuture<CompletionStage<Ownership>> release = CompletableFuture.supplyAsync(lease::release,
				(task) -> new Thread(task).start());
		await().until(() -> this.proxy.held() == 1);
		return release;
	}

	@Test
	void nextRequestOfTheSameClientComesBehindTheRelease() {
		for (int i = 0; i < 500; i++) {
			granted(this.backend, LockMode.EFFICIENCY, "app:{k}").release();
		}
	}

	@ParameterizedTest
	@EnumSource
	void nextRequestOfTheSameClientComesBehindAReleaseThatTheServerHadForgotten(LockMode mode) {
		for (int i = 0; i < 50; i++) {
			LockEntry lease = granted(this.backend, mode, "app:{k}");
			this.server.command("SCRIPT", "FLUSH");
			lease.release();
		}
	}

	@Test
	void releaseThatIsNotAnsweredIsReported() {
		try (RedisDriver.Process impatient = RedisDriver.LETTUCE.process(this.proxy.port(), Duration.ofSeconds(1))) {
			LockAttempt attempt = attempt(LockMode.EFFICIENCY, "app:{k}");
			LockEntry lease = await().ignoreExceptions()
				.until(() -> Entries.granted(impatient.backend(), attempt), Objects::nonNull);
			this.proxy.holdRequests();
			assertThat(lease.release()).failsWithin(TIMEOUT)
				.withThrowableThat()
				.havingCause()
				.isInstanceOf(LockUnavailableException.class)
				.withMessageContaining("'k' of Job#run could not be released");
			this.proxy.heal();
		}
	}

	@Test
	void releaseWithoutAConnectionFailsTheStageAndIsRepeated() {
		try (LockTemplate template = new LockTemplate(this.backend, LongTtl.settings("app"))) {
			LockEntry entry = granted(this.backend, LockMode.EFFICIENCY, "app:{other}");
			LockLease lease = template.acquireDetached(LockRequest.of("k").withAutoRenew(false));
			this.connections.stop();
			assertThat(entry.release()).failsWithin(LongTtl.VALUE)
				.withThrowableThat()
				.withCauseInstanceOf(LockUnavailableException.class);
			lease.close();
			this.connections.start();
			await().until(() -> acquire(this.backend, LockMode.EFFICIENCY, "app:{k}") instanceof Acquisition.Granted);
		}
	}

	private RedisLockBackend backend(RedisConnectionFactory factory) {
		return new RedisLockBackend(factory, Duration.ofDays(7), this.server.toString());
	}

	private static void released(RedisLockBackend over, LockMode mode) {
		granted(over, mode, "app:{warm}").release().toCompletableFuture().join();
	}

	private static LockEntry granted(RedisLockBackend over, LockMode mode, String name) {
		return Entries.granted(acquire(over, mode, name));
	}

	private static Acquisition acquire(RedisLockBackend over, LockMode mode, String name) {
		return Entries.acquire(over, attempt(mode, name));
	}

	private static LockAttempt attempt(LockMode mode, String name) {
		return new LockAttempt(name, UUID.randomUUID().toString(), mode, LongTtl.VALUE, "'k' of Job#run");
	}

}
