package org.lockspring.annotation;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockHttpAutoConfiguration;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.testing.TestJvm;
import reactor.blockhound.BlockHound;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.web.context.reactive.AnnotationConfigReactiveWebApplicationContext;
import org.springframework.context.ApplicationContext;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.web.server.MockServerWebExchange;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.util.function.ThrowingConsumer;
import org.springframework.web.server.WebFilter;

import static org.assertj.core.api.Assertions.assertThat;

/** The first calls of a reactive method arrive together, and park no event loop. */
@Tag("extended")
class FirstReactiveCallsTests {

	@Test
	void callsOfABeanNeitherSearchNorCreateBeans() {
		List<Object> lookups = new CopyOnWriteArrayList<>();
		application(lookups::add).withBean(LockedOrders.class).run((context) -> callEachMethod(context, 2));
		assertThat(lookups).isEmpty();
	}

	@Test
	void callsThatStartupCouldNotPrepareDoNotWaitForEachOther() {
		// A lookup ends only if the other caller gets into it as well
		CyclicBarrier both = new CyclicBarrier(2);
		application(ThrowingConsumer.of((bean) -> {
			if (bean instanceof Class) {
				both.await(10, TimeUnit.SECONDS);
			}
		})).run((context) -> {
			Orders orders = (Orders) context.getAutowireCapableBeanFactory().initializeBean(new LockedOrders(), "late");
			callTogether(context, 2, orders::ship);
			callTogether(context, 2, orders::pay);
		});
	}

	@Test
	@Tag("slow")
	void blockHoundSeesNoWaitForALookup() {
		try (TestJvm program = TestJvm.start(null,
				List.of("-XX:+AllowRedefinitionToAddDeleteMethods", "-XX:TieredStopAtLevel=1"), Program.class,
				List.of())) {
			program.awaitEnd();
			assertThat(program.output()).contains("BLOCKED control", "DONE").containsOnlyOnce("BLOCKED");
		}
	}

	private static ReactiveWebApplicationContextRunner application(Consumer<Object> lookups) {
		return new ReactiveWebApplicationContextRunner(
				() -> new AnnotationConfigReactiveWebApplicationContext(new WatchedBeans(lookups)))
			.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
					LockFencingAutoConfiguration.class, LockHttpAutoConfiguration.class))
			.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory")
			.withBean(LazyInitializationBeanFactoryPostProcessor.class)
			.withBean(SubmissionFailurePredicate.class, () -> (result) -> false)
			.withBean(FencingGuard.class, () -> (resource, token) -> {
			});
	}

	private static void callEachMethod(ApplicationContext context, int callers) {
		Orders orders = context.getBean(Orders.class);
		List.<IntFunction<Mono<Integer>>>of(orders::ship, orders::pay, orders::submit, orders::receive, orders::retry)
			.forEach((method) -> callTogether(context, callers, method));
	}

	private static void callTogether(ApplicationContext context, int callers, IntFunction<Mono<Integer>> method) {
		WebFilter filter = context.getBean("distributedLockFencingTokenFilter", WebFilter.class);
		Scheduler loops = Schedulers.newParallel("loop", callers);
		try {
			Flux.range(0, callers).flatMap((id) -> {
				MockServerWebExchange request = MockServerWebExchange.from(MockServerHttpRequest.post("/" + id)
					.header("Fencing-Token", "\"receive:%d\";token=\"1\"".formatted(id)));
				return filter.filter(request, (exchange) -> Mono.defer(() -> method.apply(id)).single().then())
					.subscribeOn(loops);
			}).blockLast(Duration.ofMinutes(1));
		}
		finally {
			loops.dispose();
		}
	}

	/** Tells which types an event loop searches, and which beans it creates. */
	private static final class WatchedBeans extends DefaultListableBeanFactory {

		private final transient Consumer<Object> lookups;

		WatchedBeans(Consumer<Object> lookups) {
			this.lookups = lookups;
		}

		@Override
		public <T> T getBean(Class<T> type) {
			watch(type);
			return super.getBean(type);
		}

		@Override
		public <T> ObjectProvider<T> getBeanProvider(Class<T> type) {
			watch(type);
			return super.getBeanProvider(type);
		}

		@Override
		protected Object createBean(String name, RootBeanDefinition definition, Object[] args) {
			watch(name);
			return super.createBean(name, definition, args);
		}

		private void watch(Object bean) {
			if (Schedulers.isInNonBlockingThread()) {
				this.lookups.accept(bean);
			}
		}

	}

	/** Runs in a JVM of its own, because BlockHound cannot be removed. */
	static final class Program {

		private Program() {
		}

		public static void main(String[] args) {
			BlockHound.install((builder) -> builder.blockingMethodCallback((method) -> {
				String stack = List.of(new Throwable().getStackTrace()).toString();
				// A class is read from a file, and the JDK's queues have brief locks
				if (!stack.contains("ClassLoader.loadClass")
						&& !stack.matches(".*ThreadPoolExecutor[.](execute|schedule|remove).*")) {
					System.out.println("BLOCKED " + Thread.currentThread().getName() + stack);
				}
			}));
			application((bean) -> {
			}).withBean(LockedOrders.class).run((context) -> callEachMethod(context, 8));
			Mono.fromCallable(() -> {
				Thread.sleep(1);
				return true;
			}).subscribeOn(Schedulers.newSingle("control")).block();
			System.out.println("DONE");
			System.exit(0);
		}

	}

	interface Orders {

		Mono<Integer> ship(int id);

		Mono<Integer> pay(int id);

		Mono<Integer> submit(int id);

		Mono<Integer> receive(int id);

		Mono<Integer> retry(int id);

	}

	@EnableResilientMethods
	static class LockedOrders implements Orders {

		@Override
		@DistributedLock(key = "'ship:' + #id", mode = LockMode.EFFICIENCY)
		public Mono<Integer> ship(int id) {
			return Mono.just(id);
		}

		@Override
		@DistributedLock(key = "'pay:' + #id", mode = LockMode.CORRECTNESS)
		public Mono<Integer> pay(int id) {
			return Mono.just(id);
		}

		@Override
		@RejectDuplicates
		public Mono<Integer> submit(int id) {
			return Mono.just(id);
		}

		@Override
		@RequiresFencingToken(resource = "'receive:' + #id")
		public Mono<Integer> receive(int id) {
			return Mono.just(id);
		}

		@Override
		@Retryable
		@DistributedLock(key = "'retry:' + #id", mode = LockMode.EFFICIENCY, minHold = "1s")
		public Mono<Integer> retry(int id) {
			return Mono.just(id);
		}

	}

}
