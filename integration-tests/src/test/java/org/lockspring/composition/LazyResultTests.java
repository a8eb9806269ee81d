package org.lockspring.composition;

import java.time.Duration;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import kotlinx.coroutines.CompletableDeferredKt;
import kotlinx.coroutines.Job;
import kotlinx.coroutines.flow.FlowKt;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.web.context.request.async.DeferredResult;

import static org.assertj.core.api.Assertions.assertThat;

/** A result whose work may still be to come is reported, and reaches its caller. */
@Tag("extended")
@UsesServer("h2")
class LazyResultTests {

	private static final String ASYNC = "LockTemplate.executeAsync";

	private static final String REACTIVE = "ReactiveLockTemplate";

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void valueWithWorkToComeIsReported(String backend) {
		CompletableFuture<String> done = CompletableFuture.completedFuture("done");
		List<Lazy> results = List.of(new Lazy(Mono.empty(), "a Mono", REACTIVE),
				new Lazy(Flux.just(1, 2), "a Flux", REACTIVE),
				new Lazy(new SubmissionPublisher<>(), "a Publisher", REACTIVE),
				new Lazy(FlowKt.emptyFlow(), "a Flow", REACTIVE),
				new Lazy(Optional.of(Mono.empty()), "a Mono", REACTIVE),
				new Lazy(CompletableFuture.completedFuture(Mono.empty()), "a Mono", REACTIVE),
				new Lazy(new CompletableFuture<>(), "an unfinished Future", ASYNC),
				new Lazy(new FutureTask<>(() -> 1), "an unfinished Future", ASYNC),
				new Lazy(List.of(done, new CompletableFuture<>()), "an unfinished Future", ASYNC),
				new Lazy(new Object[] { new CompletableFuture<>() }, "an unfinished Future", ASYNC),
				new Lazy(CompletableDeferredKt.CompletableDeferred((Job) null), "an unfinished Job", ASYNC),
				new Lazy((Callable<Integer>) () -> 1, "a Callable", "the code that does the work"),
				new Lazy(new DeferredResult<>(), "a DeferredResult", "the code that does the work"),
				new Lazy(Stream.of(1), "a lazy Stream", "a List"),
				new Lazy(List.of(1).iterator(), "a lazy Iterator", "a List"));

		Wallets.application(backend).withPropertyValues("lock.on-mistake=fail").run((context) -> {
			for (int i = 0; i < results.size(); i++) {
				Lazy lazy = results.get(i);
				LockRequest request = LockRequest.of("k").withMode(LockMode.CORRECTNESS).withName("call" + i);

				assertThat(context.getBean(LockTemplate.class)
					.<Object, RuntimeException>execute(request, (lease) -> lazy.value())).isSameAs(lazy.value());

				assertThat(reports(context)).hasSize(i + 1)
					.last()
					.asString()
					.contains("call" + i + ": it returns " + lazy.name(), lazy.remedy());
			}
		});
	}

	@Test
	void completeValueIsNotReportedOrLoaded() {
		AtomicBoolean loaded = new AtomicBoolean();
		List<Object> view = new AbstractList<>() {

			@Override
			public Object get(int index) {
				return loaded.getAndSet(true);
			}

			@Override
			public int size() {
				loaded.set(true);
				return 1;
			}

		};
		List<Object> circle = new ArrayList<>();
		circle.add(circle);
		FutureTask<Integer> task = new FutureTask<>(() -> 1);
		task.run();
		List<Object> results = List.of("text", Optional.empty(), List.of(1), circle, view,
				Collections.unmodifiableList(view), task, CompletableFuture.completedFuture(null),
				CompletableFuture.completedStage(1), CompletableFuture.failedFuture(new IllegalStateException()),
				CompletableDeferredKt.CompletableDeferred("done"));

		Wallets.application("memory").run((context) -> {
			results.forEach((result) -> context.getBean(LockTemplate.class).execute("k", (lease) -> result));

			assertThat(reports(context)).isEmpty();
			assertThat(loaded).isFalse();
		});
	}

	@Test
	void methodIsReportedByItsValueUnlessItsTypeTells() {
		Wallets.application("memory", Methods.class).run((context) -> {
			Methods methods = context.getBean(Methods.class);
			assertThat(reports(context)).hasSize(2);

			methods.numbers().close();
			methods.monos();
			methods.any("text");
			methods.any(CompletableFuture.completedFuture(1));
			methods.later("text").join();
			assertThat(reports(context)).hasSize(2);

			methods.any(new CompletableFuture<>().minimalCompletionStage());
			assertThat(reports(context)).hasSize(3).last().asString().contains("Methods#any", ASYNC);
			methods.later(Mono.empty()).join();
			assertThat(reports(context)).hasSize(4).last().asString().contains("Methods#later", REACTIVE);
		});
	}

	@Test
	void advisedTemplatesKeepTheLockWithoutAReport() {
		Wallets.application("memory").run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			CompletableFuture<Boolean> start = new CompletableFuture<>();

			CompletableFuture<Boolean> locked = locks.executeAsync("k",
					(lease) -> start.thenApply((any) -> locks.isLocked("k")));
			start.complete(true);

			assertThat(locked.join()).isTrue();
			assertThat(new ReactiveLockTemplate(locks)
				.execute("k", (lease) -> Mono.fromSupplier(() -> locks.isLocked("k")))
				.block(Duration.ofMinutes(1))).isTrue();
			assertThat(reports(context)).isEmpty();
		});
	}

	private static List<String> reports(BeanFactory context) {
		return Wallets.reports(context).stream().filter((report) -> report.endsWith("lazy-result")).toList();
	}

	private record Lazy(Object value, String name, String remedy) {

	}

	static class Methods {

		@DistributedLock("k")
		Object any(Object result) {
			return result;
		}

		@DistributedLock("k")
		CompletableFuture<Object> later(Object result) {
			return CompletableFuture.completedFuture(result);
		}

		@DistributedLock("k")
		IntStream numbers() {
			return IntStream.of(1);
		}

		@DistributedLock("k")
		List<Mono<String>> monos() {
			return List.of(Mono.empty());
		}

	}

}
