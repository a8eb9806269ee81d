package org.lockspring.autoconfigure;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.MemoryLockBackend;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Tests the statements of docs/guide/testing.md about locks in memory. */
@SpringBootTest(classes = TestingGuideTests.Application.class, properties = { "spring.data.redis.port=1",
		"lock.efficiency.backend=memory", "lock.correctness.backend=memory" })
class TestingGuideTests {

	@Autowired
	private MemoryLockBackend locks;

	@Autowired
	private LockTemplate lockTemplate;

	@Autowired
	private Orders orders;

	@AfterEach
	void forgetLocks() {
		this.locks.reset();
	}

	/** The second time in the cached context. */
	@RepeatedTest(2)
	void resetForgetsALockThatOutlivesItsTest() {
		this.orders.close();
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.orders.close());
	}

	@Test
	void resetTakesTheEntryAway() {
		assertThatExceptionOfType(LockOutcomeUnknownException.class).isThrownBy(
				() -> this.lockTemplate.execute(LockRequest.of("order:7").withMode(LockMode.CORRECTNESS), (lease) -> {
					this.locks.reset();
					return null;
				}));
	}

	@Test
	void tokensOfSeveralKeysAreKnownByKey() {
		LockRequest request = LockRequest.of("a").withMode(LockMode.CORRECTNESS);
		this.lockTemplate.execute(request, (a) -> this.lockTemplate.execute("b", (b) -> {
			assertThat(CurrentLock.fencingToken("a")).isEqualTo(a.fencingToken());
			assertThatExceptionOfType(IllegalStateException.class).isThrownBy(() -> CurrentLock.fencingToken("b"))
				.withMessageContaining("CORRECTNESS");
			assertThatExceptionOfType(IllegalStateException.class).isThrownBy(() -> CurrentLock.fencingToken("c"))
				.withMessageContaining("'c'");
			return null;
		}));
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ DataRedisAutoConfiguration.class, LockAutoConfiguration.class,
			LockAnnotationAutoConfiguration.class })
	@Import(Orders.class)
	static class Application {

	}

	static class Orders {

		@DistributedLock(key = "closing", ttl = "1h", minHold = "1h")
		public void close() {
		}

	}

}
