package org.lockspring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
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
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** An entry passes from one owner to the next. */
@UsesServer("redis")
class RedisHandOverTests {

	private static final String NAME = "app:{k}";

	private static final Duration TTL = Duration.ofSeconds(60);

	private final RedisServer server = RedisServer.start();

	private final FaultProxy proxy = FaultProxy.to(this.server);

	private LettuceConnectionFactory connections;

	private RedisLockBackend backend;

	@BeforeEach
	void open() {
		this.connections = Connections.lettuce(this.proxy.port(), TTL);
		this.backend = new RedisLockBackend(this.connections, Duration.ofDays(7), this.server.toString());
	}

	@AfterEach
	void close() {
		this.backend.close();
		this.connections.destroy();
		this.proxy.close();
		this.server.close();
	}

	@ParameterizedTest
	@EnumSource
	void nextOwnerHasTheEntryWithAllOfItsTimeAndALargerToken(LockMode mode) {
		LockEntry first = Entries.granted(this.backend, attempt(mode, Duration.ofSeconds(5)));
		LockEntry second = Entries.granted(handOver(first, attempt(mode, TTL)));
		assertThat((Long) this.server.command("PTTL", NAME)).isBetween(50_000L, 60_000L);
		if (mode == LockMode.CORRECTNESS) {
			assertThat(second.fencingToken().isNewerThan(first.fencingToken())).isTrue();
			assertThat(this.server.command("GET", NAME + ":fence")).isEqualTo(second.fencingToken().toString());
		}
		assertThat(Entries.renew(first, TTL)).isEqualTo(Ownership.TAKEN);
		assertThat(first.release()).succeedsWithin(TTL).isEqualTo(Ownership.TAKEN);
		assertThat(second.release()).succeedsWithin(TTL).isEqualTo(Ownership.HELD);
	}

	@ParameterizedTest
	@EnumSource
	void repeatedHandOverIsGrantedAgainWithTheSameToken(LockMode mode) {
		LockEntry first = Entries.granted(this.backend, attempt(mode, TTL));
		LockAttempt next = attempt(mode, TTL);
		LockEntry second = Entries.granted(handOver(first, next));
		assertThat(Entries.granted(handOver(first, next)).fencingToken()).isEqualTo(second.fencingToken());
	}

	@ParameterizedTest
	@EnumSource
	void entryThatEndedIsTakenAnew(LockMode mode) {
		LockEntry first = Entries.granted(this.backend, attempt(mode, TTL));
		this.server.command("DEL", NAME);
		LockEntry second = Entries.granted(handOver(first, attempt(mode, TTL)));
		assertThat(Entries.renew(second, TTL)).isEqualTo(Ownership.HELD);
	}

	@ParameterizedTest
	@EnumSource
	void entryOfAnotherIsNotTaken(LockMode mode) {
		LockEntry first = Entries.granted(this.backend, attempt(mode, TTL));
		this.server.command("DEL", NAME);
		LockEntry other = Entries.granted(this.backend, attempt(mode, TTL));
		assertThat(handOver(first, attempt(mode, TTL))).isInstanceOf(Acquisition.Busy.class);
		assertThat(Entries.renew(other, TTL)).isEqualTo(Ownership.HELD);
	}

	@ParameterizedTest
	@EnumSource
	void grantWhoseReplyIsLostCanBeWithdrawn(LockMode mode) {
		try (RedisDriver.Process impatient = RedisDriver.LETTUCE.process(this.proxy.port(), Duration.ofMillis(500))) {
			// Opens its connection and lets the server cache the script
			await().ignoreExceptions().until(() -> {
				this.server.command("DEL", NAME);
				LockEntry first = Entries.granted(this.backend, attempt(mode, TTL));
				Acquisition next = impatient.backend().handOver(first, attempt(mode, TTL)).toCompletableFuture().join();
				return Entries.granted(next).release().toCompletableFuture().join() == Ownership.HELD;
			});
			LockEntry holder = Entries.granted(this.backend, attempt(mode, LongTtl.VALUE));
			LockAttempt next = attempt(mode, LongTtl.VALUE);
			this.proxy.onlyRequestsWith(next.owner()).swallowReplies(1);
			assertThat(impatient.backend().handOver(holder, next)).failsWithin(TTL)
				.withThrowableOfType(ExecutionException.class)
				.withCauseInstanceOf(LockUnavailableException.class);
			await().until(() -> {
				this.backend.withdraw(next).toCompletableFuture().join();
				return Long.valueOf(0).equals(this.server.command("EXISTS", NAME));
			});
		}
	}

	@Test
	void tokensRiseThroughHandOversOfTwoProcesses() throws InterruptedException {
		LettuceConnectionFactory others = Connections.lettuce(this.server);
		try (RedisLockBackend other = new RedisLockBackend(others, Duration.ofDays(7), "other");
				LockTemplate here = new LockTemplate(this.backend, LongTtl.settings("app"));
				LockTemplate there = new LockTemplate(other, LongTtl.settings("app"))) {
			List<Long> tokens = new CopyOnWriteArrayList<>();
			List<Thread> threads = new ArrayList<>();
			LockRequest request = LockRequest.of("k").withMode(LockMode.CORRECTNESS).withWaitTime(TTL);
			for (int i = 0; i < 8; i++) {
				LockTemplate template = (i % 2 == 0) ? here : there;
				threads.add(new Thread(() -> {
					for (int round = 0; round < 50; round++) {
						template.execute(request, (lease) -> tokens.add(lease.fencingToken().value()));
					}
				}));
			}
			threads.forEach(Thread::start);
			for (Thread thread : threads) {
				thread.join();
			}
			assertThat(tokens).hasSize(400).doesNotHaveDuplicates().isSorted();
		}
		finally {
			others.destroy();
		}
		assertThat(this.server.command("EXISTS", NAME)).isEqualTo(0L);
	}

	private static LockAttempt attempt(LockMode mode, Duration ttl) {
		return new LockAttempt(NAME, UUID.randomUUID().toString(), mode, ttl, "'k'");
	}

	private Acquisition handOver(LockEntry from, LockAttempt attempt) {
		return this.backend.handOver(from, attempt).toCompletableFuture().join();
	}

}
