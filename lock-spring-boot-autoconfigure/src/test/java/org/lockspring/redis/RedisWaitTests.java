package org.lockspring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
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
import org.lockspring.core.VirtualTime;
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

	private static final Duration PATIENCE = Duration.ofMinutes(1);

	private final VirtualTime time = new VirtualTime() {

		/** A subscription would block the client's event loop. */
		@Override
		public void execute(Runnable task) {
			new Thread(task).start();
		}

	};

	private final RedisServer server = RedisServer.start();

	private final List<AutoCloseable> open = new ArrayList<>();

	@AfterEach
	void close() throws Exception {
		for (AutoCloseable each : this.open) {
			each.close();
		}
		this.server.close();
	}

	/** The waiter's clock stands still, so only a signal can wake it. */
	@ParameterizedTest
	@EnumSource
	void waiterIsWokenByTheRelease(RedisDriver driver) {
		for (LockMode mode : LockMode.values()) {
			LockTemplate here = template(process(driver).backend());
			Witness witness = new Witness(process(driver).backend());
			LockTemplate there = templateOnVirtualTime(witness);
			for (int round = 1; round <= 3; round++) {
				LockLease held = here.acquire(request(mode));
				CompletableFuture<Void> waiting = subscribedWaiter(there, witness, mode);
				held.close();
				assertThat(waiting).succeedsWithin(PATIENCE);
				// For its subscription, the holder's release, and maybe its own
				assertThat(witness.signals).hasValueLessThanOrEqualTo(3 * round);
			}
		}
	}

	@Test
	void waiterOfACrashedHolderIsWokenByItsTimer() {
		this.server.command("SET", NAME, "crashed", "EX", "3600");
		Witness witness = new Witness(process(RedisDriver.LETTUCE).backend());
		CompletableFuture<Void> waiting = subscribedWaiter(templateOnVirtualTime(witness), witness,
				LockMode.CORRECTNESS);
		advanceUntil(() -> this.time.now() >= Duration.ofMillis(1500).toNanos());
		// Two at the start, and then pauses of at least 400 ms
		assertThat(witness.tries).hasValueLessThanOrEqualTo(5);
		this.server.command("PEXPIRE", NAME, "1");
		advanceUntil(waiting::isDone);
		waiting.join();
		// It is notified only of its own subscription and of its own release
		assertThat(witness.signals).hasValueLessThanOrEqualTo(2);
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
	@Tag("extended")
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

	private void advanceUntil(BooleanSupplier condition) {
		await().pollInterval(Duration.ofMillis(10)).until(() -> {
			this.time.advance(Duration.ofMillis(50));
			return condition.getAsBoolean();
		});
	}

	/** A waiter asks a second time when its subscription is in force. */
	private static CompletableFuture<Void> subscribedWaiter(LockTemplate template, Witness witness, LockMode mode) {
		witness.refused.set(0);
		CompletableFuture<Void> waiting = CompletableFuture
			.runAsync(() -> template.execute(request(mode).withWaitTime(LongTtl.VALUE), (lease) -> null));
		await().until(() -> witness.refused.get() >= 2);
		return waiting;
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

	private LockTemplate templateOnVirtualTime(LockBackend backend) {
		LockTemplate template = this.time.template(backend, SETTINGS);
		this.open.add(0, template);
		return template;
	}

	/** Counts tries and signals, and otherwise does nothing. */
	private static final class Witness implements LockBackend {

		private final RedisLockBackend backend;

		private final AtomicInteger tries = new AtomicInteger();

		private final AtomicInteger signals = new AtomicInteger();

		private final AtomicInteger refused = new AtomicInteger();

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
			return this.backend.acquire(attempt).thenApply((acquisition) -> {
				if (acquisition instanceof Acquisition.Busy) {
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
