package org.lockspring.composition;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.UnaryOperator;

import kotlinx.coroutines.CompletableDeferred;
import kotlinx.coroutines.CompletableDeferredKt;
import kotlinx.coroutines.Job;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.LockedTransactionTemplate;

import org.springframework.transaction.PlatformTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;

/** The lock of a blocking call lasts until the futures in its result are complete. */
@Tag("extended")
@UsesServer("h2")
class ReturnedFutureTests {

	private static final LockRequest REQUEST = LockRequest.of("k");

	@Test
	void resultCompletesAfterTheRelease() {
		Wallets.withDefaults(Methods.class).run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			LockedTransactionTemplate locked = new LockedTransactionTemplate(locks,
					context.getBean(PlatformTransactionManager.class));
			List<UnaryOperator<CompletableFuture<String>>> calls = List.of(
					(work) -> locks.execute("k", (lease) -> work),
					(work) -> locks.tryExecute("k", (lease) -> work).orElseThrow(),
					(work) -> locks.executeAll(List.of(REQUEST, LockRequest.of("a")), (lease) -> work),
					(work) -> locks.execute("k", (outer) -> locks.execute("k", (inner) -> work)),
					(work) -> locked.execute(REQUEST, (status) -> work), context.getBean(Methods.class)::any);
			for (UnaryOperator<CompletableFuture<String>> call : calls) {
				CompletableFuture<String> work = new CompletableFuture<>();

				CompletableFuture<String> result = call.apply(work);

				assertThat(locks.tryExecute("k", (lease) -> "second holder")).isEmpty();
				work.complete("done");
				assertThat(result.join()).isEqualTo("done");
				assertThat(locks.tryExecute("k", (lease) -> "next holder")).isPresent();
			}
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@Test
	void failureReleasesTheLockButACancelledResultDoesNot() {
		Wallets.withDefaults().run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			CompletableFuture<String> work = new CompletableFuture<>();
			CompletableFuture<String> failing = locks.execute("a", (lease) -> work);
			locks.execute("b", (lease) -> work).cancel(true);
			assertThat(locks.isLocked("b")).isTrue();

			IllegalStateException failure = new IllegalStateException();
			work.completeExceptionally(failure);

			assertThatException().isThrownBy(failing::join).withCause(failure);
			assertThat(locks.isLocked("a")).isFalse();
			await().until(() -> locks.locks().isEmpty());
		});
	}

	@Test
	void otherFuturesKeepTheirTypeAndTheLock() {
		Wallets.withDefaults().run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			FutureTask<Integer> task = new FutureTask<>(() -> 1);
			assertHeldUntil(locks, task, task);
			CompletableFuture<String> subclass = new CompletableFuture<>() {
			};
			assertHeldUntil(locks, subclass, () -> subclass.complete("done"));
			CompletableFuture<String> staged = new CompletableFuture<>();
			assertHeldUntil(locks, staged.minimalCompletionStage(), () -> staged.cancel(false));
			CompletableDeferred<String> job = CompletableDeferredKt.CompletableDeferred((Job) null);
			assertHeldUntil(locks, job, () -> job.complete("done"));
			CompletableFuture<String> first = new CompletableFuture<>();
			CompletableFuture<String> last = new CompletableFuture<>();
			assertHeldUntil(locks, List.of("text", first, Optional.of(last)), () -> {
				first.cancel(false);
				assertThat(locks.isLocked("k")).isTrue();
				last.complete("done");
			});
		});
	}

	private static void assertHeldUntil(LockTemplate locks, Object result, Runnable end) {
		assertThat(locks.<Object, RuntimeException>execute("k", (lease) -> result)).isSameAs(result);
		assertThat(locks.isLocked("k")).isTrue();
		end.run();
		// An expired entry must not pass for a release
		await().until(() -> locks.locks().isEmpty() && !locks.isLocked("k"));
	}

	static class Methods {

		@DistributedLock("k")
		<T> T any(T result) {
			return result;
		}

	}

}
