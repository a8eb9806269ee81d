package org.lockspring.composition;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import kotlinx.coroutines.CompletableDeferredKt;
import kotlinx.coroutines.flow.FlowKt;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.assertj.core.api.ThrowableAssertAlternative;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.LockedTransactionTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;

import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.context.request.async.DeferredResult;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** A result whose work would run after the release is refused. */
@Tag("extended")
@UsesServer("h2")
class LazyResultTests {

	private static final LockRequest REQUEST = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private static final String REACTIVE = "ReactiveLockTemplate";

	@Test
	void valueWithWorkToComeIsRefusedAndItsLockReleased() {
		Mono<Integer> mono = Mono.fromSupplier(() -> 1);
		List<Lazy> results = List.of(new Lazy(mono, "a Mono", REACTIVE),
				new Lazy(Flux.just(1, 2).map(String::valueOf), "a Flux", REACTIVE),
				new Lazy(new SubmissionPublisher<>(), "a Publisher", REACTIVE),
				new Lazy(FlowKt.emptyFlow(), "a Flow", REACTIVE), new Lazy(Optional.of(mono), "a Mono", REACTIVE),
				new Lazy(CompletableFuture.completedFuture(mono), "a Mono", REACTIVE),
				new Lazy(List.of("text", Mono.empty(), mono), "a Mono", REACTIVE),
				new Lazy(Map.of("a", mono), "a Mono", REACTIVE), new Lazy(new Object[] { mono }, "a Mono", REACTIVE),
				new Lazy(Mono.just(Stream.of(1)), "a lazy Stream", "a List"),
				new Lazy((Callable<Integer>) () -> 1, "a Callable", "the code that does the work"),
				new Lazy(new DeferredResult<>(), "a DeferredResult", "the code that does the work"),
				new Lazy(Stream.of(1), "a lazy Stream", "a List"),
				new Lazy(Stream.of(1).iterator(), "a lazy Iterator", "a List"));

		Wallets.withDefaults().run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			for (Lazy lazy : results) {
				assertRefused(() -> locks.execute("k", (lease) -> lazy.value()))
					.withMessageContainingAll("it returns " + lazy.name(), lazy.remedy(), "lock.intended.lazy-result");
				assertThat(locks.isLocked("k")).isFalse();
			}
		});
	}

	@Test
	void completeValueIsNotRefusedOrLoaded() {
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
		DeferredResult<String> set = new DeferredResult<>();
		set.setResult("done");
		List<Object> results = new ArrayList<>(List.of("text", Optional.empty(), List.of(1), circle, view,
				Collections.unmodifiableList(view), task, set, CompletableFuture.completedFuture(null),
				CompletableFuture.completedStage(1), CompletableFuture.failedFuture(new IllegalStateException()),
				CompletableDeferredKt.CompletableDeferred("done"), Mono.just(1), Mono.empty(),
				Mono.error(new IllegalStateException()), Collections.emptyIterator(), Set.of(1).iterator()));
		// Reactor and the JDK choose a class by the number of elements
		for (int size = 0; size < 4; size++) {
			List<Integer> elements = IntStream.range(0, size).boxed().toList();
			results.addAll(List.of(Flux.fromArray(elements.toArray()), Flux.range(0, size), elements.iterator(),
					new HashSet<>(elements).iterator()));
		}
		Hooks.onOperatorDebug();
		try {
			results.addAll(List.of(Mono.just(1), Flux.just(1, 2)));
		}
		finally {
			Hooks.resetOnOperatorDebug();
		}

		Wallets.withDefaults().run((context) -> {
			for (Object result : results) {
				assertThat(
						context.getBean(LockTemplate.class).<Object, RuntimeException>execute("k", (lease) -> result))
					.isSameAs(result);
			}
			assertThat(Wallets.reports(context)).isEmpty();
			assertThat(loaded).isFalse();
		});
	}

	@Test
	void jobsThatWereTakenFromAQueueReachTheCaller() {
		Wallets.withDefaults().run((context) -> {
			List<Callable<Integer>> jobs = List.of(() -> 1);

			List<Callable<Integer>> taken = context.getBean(LockTemplate.class).execute("k", (lease) -> jobs);

			assertThat(taken).isSameAs(jobs);
			assertThat(Wallets.reports(context)).singleElement().asString().contains("a Callable");
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "transaction" })
	void refusalPrecedesTheCommitAndClosesTheStream(String backend) {
		(backend.isEmpty() ? Wallets.withDefaults(Methods.class) : Wallets.application(backend, Methods.class))
			.run((context) -> {
				Wallets wallets = context.getBean(Wallets.class);
				Methods methods = context.getBean(Methods.class);
				LockedTransactionTemplate locked = new LockedTransactionTemplate(context.getBean(LockTemplate.class),
						context.getBean(PlatformTransactionManager.class));
				AtomicInteger closed = new AtomicInteger();
				Supplier<Object> deposit = () -> {
					wallets.add(1);
					return Stream.of(1).onClose(closed::incrementAndGet);
				};

				assertRefused(() -> methods.inTransaction(deposit)).withMessageContaining("Methods#inTransaction");
				assertRefused(() -> methods.once(deposit)).withMessageContaining("Methods#once");
				assertRefused(() -> locked.execute(REQUEST, (status) -> deposit.get()));

				assertThat(wallets.balance()).isEqualTo(100);
				assertThat(closed).hasValue(3);
				assertThat(methods.once(() -> "not recorded yet")).isEqualTo("not recorded yet");
			});
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "transaction" })
	void streamIsAcceptedWhileItsCallerHoldsTheLock(String backend) {
		(backend.isEmpty() ? Wallets.withDefaults(Methods.class) : Wallets.application(backend, Methods.class))
			.run((context) -> {
				LockTemplate locks = context.getBean(LockTemplate.class);
				Methods methods = context.getBean(Methods.class);
				PlatformTransactionManager manager = context.getBean(PlatformTransactionManager.class);
				List<Supplier<Object>> calls = List.of(() -> locks.execute(REQUEST, (lease) -> Stream.of(1)),
						() -> methods.inTransaction(() -> Stream.of(1)),
						() -> new LockedTransactionTemplate(locks, manager).execute(REQUEST, (status) -> Stream.of(1)));
				for (Supplier<Object> call : calls) {
					Supplier<Long> count = () -> ((Stream<?>) call.get()).count();
					assertThat(locks.<Long, RuntimeException>execute(REQUEST, (lease) -> count.get())).isOne();
					assertThat(new TransactionTemplate(manager).<Long>execute((status) -> count.get())).isOne();
					assertRefused(() -> locks.execute("other", (lease) -> count.get()));
					assertRefused(() -> locks.execute(REQUEST, (lease) -> call.get()));
				}
				assertRefused(() -> locks.execute(REQUEST,
						(outer) -> locks.execute(REQUEST, (lease) -> Mono.fromSupplier(() -> 1)).block()));
			});
	}

	@ParameterizedTest
	@ValueSource(strings = { "unnamed", "LockTemplate" })
	void resultOfATemplateCanBeDeclared(String name) {
		Wallets.withDefaults()
			.withPropertyValues("lock.intended.lazy-result=" + name)
			.run((context) -> assertThat(context.getBean(LockTemplate.class)
				.<Stream<Integer>, RuntimeException>execute("k", (lease) -> Stream.of(1))).containsExactly(1));
	}

	@Test
	void unfinishedFutureIsRefusedWhereATransactionEndsTheLockOrRecordsTheRun() {
		Wallets.application("transaction").run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			LockTemplate locks = context.getBean(LockTemplate.class);
			CompletableFuture<String> future = new CompletableFuture<>();

			assertRefused(() -> locks.tryExecute(REQUEST, (lease) -> {
				wallets.add(1);
				return future;
			})).withMessageContainingAll("an unfinished Future", "return future.get()");

			assertThat(wallets.balance()).isEqualTo(100);
			String joined = locks.execute(REQUEST, (outer) -> {
				CompletableFuture<String> inner = locks.execute(REQUEST, (lease) -> future);
				future.complete("done");
				return inner.get();
			});
			assertThat(joined).isEqualTo("done");
		});
		Wallets.withDefaults(Methods.class)
			.run((context) -> assertRefused(() -> context.getBean(Methods.class).once(CompletableFuture::new))
				.withMessageContaining("an unfinished Future"));
	}

	@Test
	void valueOfAFutureIsRefused() {
		Wallets.withDefaults(Methods.class).run((context) -> {
			CompletableFuture<Object> work = new CompletableFuture<>();
			List<CompletableFuture<Object>> results = List.of(context.getBean(Methods.class).later(work),
					context.getBean(LockTemplate.class).execute("other", (lease) -> work));

			work.complete(Stream.of(1));

			results.forEach((result) -> assertThatException().isThrownBy(result::join)
				.withCauseInstanceOf(InvalidLockDefinitionException.class));
		});
	}

	@ParameterizedTest
	@ValueSource(classes = { Numbers.class, Cursor.class, Monos.class, LaterStream.class })
	void declaredTypeStopsTheStart(Class<?> bean) {
		Wallets.withDefaults(bean)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll(bean.getSimpleName() + "#read", "lock.intended.lazy-result"));
	}

	@Test
	void intendedResultReachesItsCaller() {
		Wallets.withDefaults(Numbers.class)
			.withPropertyValues("lock.intended.lazy-result=LazyResultTests.Numbers#read")
			.run((context) -> assertThat(context.getBean(Numbers.class).read()).containsExactly(1));
	}

	@Test
	void remediesDoTheWorkUnderTheLock() {
		Wallets.withDefaults().run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			ReactiveLockTemplate template = new ReactiveLockTemplate(locks);
			Mono<Boolean> mono = Mono.fromSupplier(() -> locks.isLocked("k"));
			Flux<Boolean> flux = mono.flux();
			Stream<Boolean> stream = Stream.of("k").map(locks::isLocked);
			Iterator<Boolean> iterator = Stream.of("k").map(locks::isLocked).iterator();
			List<Boolean> list = new ArrayList<>();

			list.add(template.execute("k", (lease) -> mono).block());
			list.add(template.executeMany(LockRequest.of("k"), (lease) -> flux).blockLast());
			list.addAll(locks.execute("k", (lease) -> {
				try (stream) {
					return stream.toList();
				}
			}));
			locks.executeWithoutResult("k", (lease) -> iterator.forEachRemaining(list::add));

			assertThat(list).containsExactly(true, true, true, true);
		});
	}

	private static ThrowableAssertAlternative<InvalidLockDefinitionException> assertRefused(ThrowingCallable call) {
		return assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(call);
	}

	private record Lazy(Object value, String name, String remedy) {

	}

	static class Methods {

		@Transactional
		@DistributedLock(key = "k", mode = LockMode.CORRECTNESS)
		Object inTransaction(Supplier<Object> work) {
			return work.get();
		}

		@DistributedLock(key = "job", mode = LockMode.CORRECTNESS, once = "forever")
		Object once(Supplier<Object> work) {
			return work.get();
		}

		@DistributedLock("later")
		CompletableFuture<Object> later(CompletableFuture<Object> work) {
			return work;
		}

		@DistributedLock("complete")
		<T extends Comparable<T>> Iterable<T> complete(T element) {
			return List.of(element);
		}

	}

	static class Numbers {

		@DistributedLock("k")
		IntStream read() {
			return IntStream.of(1);
		}

	}

	static class Cursor {

		@DistributedLock("k")
		Iterator<String> read() {
			return Stream.of("a").iterator();
		}

	}

	static class Monos {

		@DistributedLock("k")
		List<Mono<String>> read() {
			return List.of();
		}

	}

	static class LaterStream {

		@DistributedLock("k")
		CompletableFuture<Stream<String>> read() {
			return CompletableFuture.completedFuture(Stream.of("a"));
		}

	}

}
