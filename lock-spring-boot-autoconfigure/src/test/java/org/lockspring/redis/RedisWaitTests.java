package org.lockspring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockBackend.Subscription;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Two processes that want the same lock: what wakes the one that waits. */
@UsesServer("redis")
class RedisWaitTests {

	private static final LockSettings SETTINGS = LongTtl.settings("app");

	private static final String NAME = "app:{k}";

	private final RedisServer server = RedisServer.start();

	private final List<AutoCloseable> open = new ArrayList<>();

	@AfterEach
	void close() throws Exception {
		for (AutoCloseable each : this.open) {
			each.close();
		}
		this.server.close();
	}

	@ParameterizedTest
	@EnumSource
	void waiterIsWokenByTheRelease(RedisDriver driver) {
		for (LockMode mode : LockMode.values()) {
			LockTemplate here = template(process(driver).backend());
			Witness witness = new Witness(process(driver).backend());
			LockTemplate there = template(witness);
			List<String> lastTries = new ArrayList<>();
			for (int i = 0; i < 10; i++) {
				LockLease held = here.acquire(request(mode));
				CompletableFuture<Void> waiting = waiter(there, mode);
				// It asks once more when the subscription is in force
				await().until(() -> witness.refused.get() > 0);
				witness.tries.set(0);
				witness.signals.set(0);
				held.close();
				waiting.join();
				witness.refused.set(0);
				// The release of the waiter itself may be noticed as well
				assertThat(witness.signals).hasValueLessThanOrEqualTo(2);
				lastTries.add(witness.lastTry.get());
			}
			// If the machine stands still, the timer may be faster than the signal
			assertThat(lastTries).filteredOn("after a signal"::equals).hasSizeGreaterThanOrEqualTo(7);
		}
	}

	@Test
	void waiterOfACrashedHolderIsWokenByItsTimer() {
		RedisDriver.Process crashing = RedisDriver.LETTUCE.process(this.server.port());
		LockTemplate here = template(crashing.backend());
		Witness witness = new Witness(process(RedisDriver.LETTUCE).backend());
		LockLease crashed = here
			.acquire(request(LockMode.CORRECTNESS).withTtl(Duration.ofMillis(1500)).withAutoRenew(false));
		CompletableFuture<Void> waiting = waiter(template(witness), LockMode.CORRECTNESS);
		crashing.close();
		waiting.join();
		// It is notified only of its own subscription and of its own release
		assertThat(witness.signals).hasValueLessThanOrEqualTo(2);
		assertThat(witness.tries.get()).isLessThan(10);
		crashed.close();
	}

	@ParameterizedTest
	@EnumSource
	void waiterWhoseSubscriptionWasKilledGetsTheLock(RedisDriver driver) {
		LockTemplate here = template(process(driver).backend());
		RedisDriver.Process other = process(driver);
		LockLease held = here.acquire(request(LockMode.CORRECTNESS));
		CompletableFuture<Void> waiting = waiter(template(other.backend()), LockMode.CORRECTNESS);
		await().until(() -> Long.valueOf(1).equals(this.server.command("CLIENT", "KILL", "TYPE", "pubsub")));
		held.close();
		waiting.join();
	}

	@Test
	void waiterWithoutTheRightToSubscribeAsksFromTimeToTime() {
		this.server.command("ACL", "SETUSER", "app", "on", ">secret", "~*", "resetchannels", "+@all");
		RedisDriver.Process limited = RedisDriver.LETTUCE.process(this.server.port(), "app", Duration.ofSeconds(10));
		this.open.add(limited);
		Witness witness = new Witness(limited.backend());
		LockLease held = template(process(RedisDriver.LETTUCE).backend()).acquire(request(LockMode.EFFICIENCY));
		CompletableFuture<Void> waiting = waiter(template(witness), LockMode.EFFICIENCY);
		await().until(() -> witness.tries.get() >= 8);
		witness.tries.set(0);
		long start = System.nanoTime();
		await().until(() -> witness.tries.get() >= 5);
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofMillis(350));
		held.close();
		waiting.join();
	}

	@ParameterizedTest
	@EnumSource
	void waiterNeitherWaitsNorSubscribesIfTheLockIsFree(RedisDriver driver) {
		LockTemplate template = template(process(driver).backend());
		for (LockMode mode : LockMode.values()) {
			template.execute(request(mode), (lease) -> null);
		}
		assertThat(this.server.info("cmdstat_subscribe")).isEmpty();
	}

	@Test
	void scriptCacheMayBeLostAtAnyTime() throws Exception {
		LockTemplate here = template(process(RedisDriver.LETTUCE).backend());
		LockTemplate there = template(process(RedisDriver.JEDIS).backend());
		AtomicInteger failures = new AtomicInteger();
		List<Thread> threads = new ArrayList<>();
		for (int i = 0; i < 50; i++) {
			LockTemplate template = (i % 2 == 0) ? here : there;
			LockRequest request = LockRequest.of("k" + i % 5)
				.withMode(LockMode.values()[i / 5 % 2])
				.withWaitTime(Duration.ofMinutes(2));
			threads.add(new Thread(() -> {
				try {
					for (int round = 0; round < 10; round++) {
						template.execute(request, (lease) -> {
							lease.extend(LongTtl.VALUE);
							return null;
						});
					}
				}
				catch (RuntimeException ex) {
					failures.incrementAndGet();
				}
			}));
		}
		threads.forEach(Thread::start);
		while (threads.stream().anyMatch(Thread::isAlive)) {
			this.server.command("SCRIPT", "FLUSH");
		}
		assertThat(failures).hasValue(0);
		assertThat(this.server.info("cmdstat_eval")).isNotEmpty();
	}

	private static CompletableFuture<Void> waiter(LockTemplate template, LockMode mode) {
		return CompletableFuture.runAsync(() -> template.execute(request(mode), (lease) -> null));
	}

	private static LockRequest request(LockMode mode) {
		return LockRequest.of("k").withMode(mode).withWaitTime(Duration.ofSeconds(30));
	}

	private RedisDriver.Process process(RedisDriver driver) {
		RedisDriver.Process process = driver.process(this.server.port());
		this.open.add(process);
		return process;
	}

	private LockTemplate template(LockBackend backend) {
		LockTemplate template = new LockTemplate(backend, SETTINGS);
		this.open.add(0, template);
		return template;
	}

	/** Tells why each try was made, and otherwise does nothing. */
	private static final class Witness implements LockBackend {

		private final RedisLockBackend backend;

		private final AtomicInteger tries = new AtomicInteger();

		private final AtomicInteger signals = new AtomicInteger();

		private final AtomicInteger refused = new AtomicInteger();

		private final AtomicReference<String> lastTry = new AtomicReference<>();

		Witness(RedisLockBackend backend) {
			this.backend = backend;
		}

		@Override
		public String name() {
			return this.backend.name();
		}

		@Override
		public boolean supports(LockMode mode) {
			return this.backend.supports(mode);
		}

		@Override
		public CompletionStage<Acquisition> acquire(LockAttempt attempt) {
			this.tries.incrementAndGet();
			boolean listens = this.signals.get() > 0;
			this.lastTry.set(listens ? "after a signal" : "by timer");
			return this.backend.acquire(attempt).thenApply((acquisition) -> {
				if (listens && acquisition instanceof Acquisition.Busy) {
					this.refused.incrementAndGet();
				}
				return acquisition;
			});
		}

		@Override
		public CompletionStage<Boolean> withdraw(LockAttempt attempt) {
			return this.backend.withdraw(attempt);
		}

		@Override
		public @Nullable Subscription onRelease(String name, Runnable listener) {
			assertThat(name).isEqualTo(NAME);
			return this.backend.onRelease(name, () -> {
				this.signals.incrementAndGet();
				listener.run();
			});
		}

		@Override
		public List<Assumption> assumptions(LockMode mode) {
			return this.backend.assumptions(mode);
		}

	}

}
