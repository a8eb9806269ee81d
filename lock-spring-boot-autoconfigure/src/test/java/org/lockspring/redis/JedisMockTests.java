package org.lockspring.redis;

import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

import com.github.fppt.jedismock.RedisServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.LockEntry.Renewal;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Applications test with jedis-mock, whose Lua is not that of Redis. */
class JedisMockTests {

	private static final String NAME = "app:{k}";

	private static final Duration PATIENCE = Duration.ofMinutes(1);

	private RedisServer mock;

	@BeforeEach
	void start() throws IOException {
		this.mock = RedisServer.newRedisServer(0, InetAddress.getLoopbackAddress()).start();
	}

	@AfterEach
	void stop() throws IOException {
		this.mock.stop();
	}

	private RedisDriver.Process connect(RedisDriver driver) {
		return driver.process(this.mock.getBindPort(), PATIENCE);
	}

	@ParameterizedTest
	@EnumSource
	void entriesAreRenewedListedAndReleased(RedisDriver driver) {
		try (RedisDriver.Process process = connect(driver)) {
			RedisLockBackend backend = process.backend();
			List<LockEntry> entries = Stream.of(LockMode.values())
				.map((mode) -> Entries.granted(backend, attempt("app:{" + mode + "}", mode)))
				.toList();
			assertThat(backend.renewAll(entries.stream().map((entry) -> new Renewal(entry, LongTtl.VALUE)).toList()))
				.allSatisfy((answer) -> assertThat(answer).succeedsWithin(PATIENCE).isEqualTo(Ownership.HELD));
			assertThat(backend.findAll("app:{", 10)).hasSize(2);
			entries.forEach((entry) -> assertThat(entry.release()).succeedsWithin(PATIENCE).isEqualTo(Ownership.HELD));
			assertThat(backend.assumptions(LockMode.CORRECTNESS))
				.noneMatch((each) -> each.evidence().contains("proxy"));
		}
	}

	@ParameterizedTest
	@ValueSource(longs = { 4_000_000_000_000_000L, 4_000_000_000_000_007L, 4_000_000_099_999_999L })
	void tokenIsStoredWithAllOfItsDigits(long token) {
		try (RedisDriver.Process process = connect(RedisDriver.JEDIS)) {
			process.backend().raiseToken(NAME, token - 1).toCompletableFuture().join();
			LockEntry entry = Entries.granted(process.backend(), attempt(NAME, LockMode.CORRECTNESS));
			assertThat(entry.fencingToken().value()).isEqualTo(token);
			assertThat(new StringRedisTemplate(process.connections()).opsForValue().get(NAME))
				.isEqualTo("owner:" + token);
		}
	}

	@ParameterizedTest
	@EnumSource
	void callersOfTwoProcessesTakeTurnsWithFencedWrites(RedisDriver driver) {
		try (RedisDriver.Process first = connect(driver);
				RedisDriver.Process second = connect(driver);
				LockTemplate here = new LockTemplate(first.backend(), LongTtl.settings("app"));
				LockTemplate there = new LockTemplate(second.backend(), LongTtl.settings("app"))) {
			RedisFencingGuard guard = new RedisFencingGuard(first.connections());
			LockRequest request = LockRequest.of("k").withMode(LockMode.CORRECTNESS).withWaitTime(PATIENCE);
			List<CheckedThread> threads = Stream.of(here, here, there, there)
				.map((template) -> new CheckedThread(() -> {
					for (int i = 0; i < 5; i++) {
						template.execute(request, (lease) -> {
							guard.claim(NAME, lease.fencingToken());
							guard.writes().delete("a", "b");
							return guard.writes().increment("count", 1);
						});
					}
				}))
				.toList();
			threads.forEach(Thread::start);
			threads.forEach(CheckedThread::assertSucceeds);
			assertThat(new StringRedisTemplate(first.connections()).opsForValue().get("count")).isEqualTo("20");
			await().until(() -> first.backend().find(NAME) == null);
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> guard.writes(NAME, new FencingToken(1, "old")).set("count", "0"));
		}
	}

	@ParameterizedTest
	@EnumSource
	@Tag("extended")
	void busyLockStaysBusyWhateverTheMockMakesOfGet(RedisDriver driver) {
		try (RedisDriver.Process process = connect(driver);
				LockTemplate template = new LockTemplate(process.backend(), LongTtl.settings("app"))) {
			Entries.granted(process.backend(), attempt(NAME, LockMode.EFFICIENCY));
			for (int i = 0; i < 3; i++) {
				assertThat(template.tryExecute("k", (lease) -> "ran")).isEmpty();
				assertThat(template.tryExecute("free" + i, (lease) -> "ran")).contains("ran");
				assertThat(template.availablePermits("k", 3)).isEqualTo(2);
			}
			assertThat(process.backend().find(NAME).owner()).isEqualTo("owner");
		}
	}

	private static LockAttempt attempt(String name, LockMode mode) {
		return new LockAttempt(name, "owner", mode, LongTtl.VALUE, "'k'");
	}

}
