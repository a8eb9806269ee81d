package org.lockspring.redis;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.LockEntry.Renewal;
import org.lockspring.testing.Entries;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/** Many entries are renewed with one request. */
@UsesServer("redis")
class RedisBatchRenewalTests {

	private static final Duration TTL = Duration.ofSeconds(60);

	private final RedisServer server = RedisServer.start();

	private final FaultProxy proxy = FaultProxy.to(this.server);

	@AfterEach
	void close() {
		this.proxy.close();
		this.server.close();
	}

	@ParameterizedTest
	@EnumSource
	void hundredEntriesAreOneRequest(RedisDriver driver) {
		try (Connected connected = connect(driver)) {
			List<LockEntry> leases = connected.leases(100, TTL);
			this.server.command("CONFIG", "RESETSTAT");
			assertThat(connected.renew(leases, Duration.ofMinutes(5))).hasSize(100).containsOnly(Ownership.HELD);
			assertThat(this.server.info("cmdstat_evalsha")).isEmpty();
			assertThat(this.server.info("cmdstat_eval")).startsWith("calls=1,");
			for (LockEntry lease : leases) {
				assertThat(ttl(lease)).isBetween(290_000L, 300_000L);
			}
			this.server.command("CONFIG", "RESETSTAT");
			connected.renew(leases, TTL);
			assertThat(this.server.info("cmdstat_evalsha")).startsWith("calls=1,").contains("failed_calls=0");
			assertThat(this.server.info("cmdstat_eval")).isEmpty();
		}
	}

	@ParameterizedTest
	@EnumSource
	void everyEntryHasAnAnswerOfItsOwn(RedisDriver driver) {
		try (Connected connected = connect(driver)) {
			List<LockEntry> leases = connected.leases(5, TTL);
			this.server.command("DEL", name(1));
			this.server.command("SET", name(2), "another's");
			this.server.command("DEL", name(3));
			this.server.command("LPUSH", name(3), "a task");
			List<Object> answers = connected.renew(leases, Duration.ofMinutes(5));
			assertThat(answers.get(0)).isEqualTo(Ownership.HELD);
			assertThat(answers.get(1)).isEqualTo(Ownership.EXPIRED);
			assertThat(answers.get(2)).isEqualTo(Ownership.TAKEN);
			assertThat(answers.get(3)).isInstanceOfSatisfying(LockUnavailableException.class, (reason) -> {
				assertThat(reason).hasMessageContainingAll(name(3), "WRONGTYPE", "lock.namespace");
				assertThat(reason.isRetryable()).isFalse();
			});
			assertThat(answers.get(4)).isEqualTo(Ownership.HELD);
			assertThat(ttl(leases.get(4))).isGreaterThan(290_000L);
			assertThat(this.server.command("EXISTS", name(1))).isEqualTo(0L);
			assertThat(this.server.command("PTTL", name(2))).isEqualTo(-1L);
			assertThat(connected.process().backend().renewalBatchSize()).isEqualTo(100);
		}
	}

	@Test
	void callThatFailsFailsOnlyItsEntriesAndTheyCanBeRenewedAgain() {
		try (Connected connected = connect(RedisDriver.LETTUCE)) {
			List<LockEntry> leases = connected.leases(10, TTL);
			connected.renew(leases, TTL);
			this.server.command("CONFIG", "SET", "min-replicas-to-write", "1");
			assertThat(connected.renew(leases, TTL)).allSatisfy((answer) -> {
				LockUnavailableException reason = (LockUnavailableException) answer;
				assertThat(reason.isRetryable()).isTrue();
				assertThat(reason).hasMessageContainingAll("NOREPLICAS", "could not be extended");
			});
			this.server.command("CONFIG", "SET", "min-replicas-to-write", "0");
			assertThat(connected.renew(leases, TTL)).containsOnly(Ownership.HELD);
		}
	}

	private Connected connect(RedisDriver driver) {
		return new Connected(driver.process(this.proxy.port()));
	}

	private long ttl(LockEntry lease) {
		return (Long) this.server.command("PTTL", ((RedisEntry) lease).name());
	}

	private static String name(int i) {
		return "app:{k" + i + "}";
	}

	private record Connected(RedisDriver.Process process) implements AutoCloseable {

		List<LockEntry> leases(int count, Duration ttl) {
			return IntStream.range(0, count)
				.mapToObj((i) -> new LockAttempt(name(i), UUID.randomUUID().toString(), LockMode.values()[i % 2], ttl,
						"'k" + i + "'"))
				.map((attempt) -> Entries.granted(this.process.backend(), attempt))
				.toList();
		}

		/** Return the owner of each entry, or the failure. */
		List<Object> renew(List<LockEntry> leases, Duration ttl) {
			return this.process.backend()
				.renewAll(leases.stream().map((lease) -> new Renewal(lease, ttl)).toList())
				.stream()
				.map((answer) -> answer.toCompletableFuture()
					.<Object>handle((found, ex) -> (ex != null) ? ex.getCause() : found)
					.join())
				.toList();
		}

		@Override
		public void close() {
			this.process.close();
		}

	}

}
