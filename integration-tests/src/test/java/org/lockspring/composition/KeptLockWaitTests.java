package org.lockspring.composition;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Phaser;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.RetryableLockFailures;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;

import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/** Waits of a transaction that keeps a lock which its code has released. */
@Tag("extended")
@UsesServer("h2")
class KeptLockWaitTests {

	private static final Duration TTL = Duration.ofMillis(500);

	private static final Duration PATIENCE = Duration.ofSeconds(30);

	private static final Executor THREADS = (task) -> new Thread(task).start();

	@Test
	void basketsInOppositeOrderDoNotHang() {
		Wallets.withDefaults().run((context) -> {
			LockRegistry registry = context.getBean(LockRegistry.class);
			TransactionTemplate transaction = context.getBean(TransactionTemplate.class);
			Phaser firstItems = new Phaser(2);
			List<CompletableFuture<Throwable>> orders = Stream.of(List.of("a", "b"), List.of("b", "a"))
				.map((basket) -> inTransaction(transaction, () -> {
					lockAndUnlock(registry.obtain(basket.get(0)));
					firstItems.arriveAndAwaitAdvance();
					lockAndUnlock(registry.obtain(LockRequest.of(basket.get(1)).withTtl(TTL)));
				}))
				.toList();

			orders.forEach((order) -> assertThat(order).succeedsWithin(PATIENCE));
			assertThat(orders.stream().flatMap((order) -> Stream.ofNullable(order.join()))).isNotEmpty()
				.allSatisfy((failure) -> assertThat(failure).isInstanceOf(LockNotAcquiredException.class)
					.matches(new RetryableLockFailures())
					.hasMessageContainingAll("within 500 ms", "deadlock"));
			assertThat(context.getBean(LockTemplate.class).locks()).isEmpty();
		});
	}

	@Test
	void otherWaitsAreNotShortened() {
		Wallets.withDefaults().run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			LockRegistry registry = context.getBean(LockRegistry.class);
			TransactionTemplate transaction = context.getBean(TransactionTemplate.class);
			LockRequest busy = LockRequest.of("busy").withTtl(Duration.ofSeconds(20));
			List<CompletableFuture<Throwable>> callers;
			try (LockLease lease = locks.acquireDetached(busy)) {
				callers = List.of(inTransaction(transaction, () -> {
					locks.executeWithoutResult("held", (held) -> lockAndUnlock(registry.obtain(busy)));
				}), inTransaction(transaction, () -> {
					lockAndUnlock(registry.obtain("kept"));
					locks.execute(busy.withWaitTime(Duration.ofHours(1)), LockLease::key);
				}));

				await().untilAsserted(() -> assertThat(locks.locks()).filteredOn((lock) -> lock.owner() == null)
					.hasSize(2)
					.allMatch((waiting) -> waiting.remaining().toMinutes() > 30));
			}
			callers.forEach((caller) -> assertThat(caller).succeedsWithin(PATIENCE).isNull());
		});
	}

	@Test
	void longestWaitForALockOfTheTransactionBackendEnds() {
		Wallets.application("transaction").run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			LockRequest row = LockRequest.of("row").withMode(LockMode.CORRECTNESS);
			locks.execute(row, LockLease::key);
			locks.executeWithoutResult(row, (held) -> {
				CompletableFuture<Throwable> order = inTransaction(context.getBean(TransactionTemplate.class), () -> {
					lockAndUnlock(context.getBean(LockRegistry.class).obtain("kept"));
					locks.execute(row.withTtl(TTL).withWaitTime(Duration.ofHours(24)), LockLease::key);
				});
				assertThat(order).succeedsWithin(PATIENCE).isInstanceOf(LockNotAcquiredException.class);
			});
		});
	}

	@SuppressWarnings("LockNotBeforeTry") // nothing lies in between
	private static void lockAndUnlock(Lock lock) {
		lock.lock();
		lock.unlock();
	}

	/** Return the failure of a transaction on another thread. */
	private static CompletableFuture<Throwable> inTransaction(TransactionTemplate transaction, Runnable work) {
		return CompletableFuture
			.supplyAsync(() -> catchThrowable(() -> transaction.executeWithoutResult((status) -> work.run())), THREADS);
	}

}
