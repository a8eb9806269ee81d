package org.lockspring.messaging;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;
import org.lockspring.web.internal.RequestCommitsInterceptor;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.util.function.ThrowingSupplier;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

/** Work whose refusal nobody would hear, on instances with default settings. */
@Tag("slow")
@Tag("alone")
@UsesServer("h2")
class BackgroundWorkTests {

	private static final String ADD = "UPDATE customer SET points = points + ?";

	private final Shop shop = new Shop();

	private final Executor threads = new SimpleAsyncTaskExecutor();

	@AfterEach
	void stop() {
		RequestContextHolder.resetRequestAttributes();
		this.shop.close();
	}

	private ApplicationContext start(Class<?> bean, String... properties) {
		return this.shop.startWithDefaults("", List.of(bean), properties);
	}

	private static LockLease hold(ApplicationContext instance, String key) {
		return instance.getBean(LockTemplate.class).acquireDetached(LockRequest.of(key).withMode(LockMode.CORRECTNESS));
	}

	private static long waiters(ApplicationContext instance) {
		return instance.getBean(LockTemplate.class).locks().stream().filter((lock) -> lock.owner() == null).count();
	}

	@Test
	void listenerAfterACommitWaitsForItsLock() {
		ApplicationContext instance = start(Points.class);
		LockLease busy = hold(start(Points.class), "points");
		CompletableFuture<Void> order = CompletableFuture.runAsync(() -> instance.getBean(Points.class).order(() -> {
		}), this.threads);
		await().until(() -> waiters(instance) == 1 || order.isDone());
		await().during(Duration.ofMillis(300)).until(() -> !order.isDone());
		busy.close();
		order.join();
		assertThat(this.shop.points()).isOne();
	}

	/** Each waiter keeps a connection, and the holder needs a second one. */
	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void moreRequestsThanConnectionsEndAndNoneIsDroppedInSilence(CapturedOutput output) {
		ApplicationContext instance = start(Points.class, "spring.datasource.hikari.maximum-pool-size=3");
		CountDownLatch full = new CountDownLatch(3);
		Runnable together = () -> {
			full.countDown();
			await().until(() -> full.getCount() == 0);
		};
		IntStream.range(0, 5)
			.mapToObj((i) -> CompletableFuture.runAsync(() -> instance.getBean(Points.class).order(together),
					this.threads))
			.toList()
			.forEach(CompletableFuture::join);
		long errors = output.getOut().lines().filter((line) -> line.matches(".* ERROR .*afterCompletion.*")).count();
		assertThat(this.shop.points()).isPositive().isEqualTo(5 - errors);
		assertThat(output).contains("Lock 'points' of BackgroundWorkTests.Points#award was not obtained within 5000 ms")
			.doesNotContain("Connection is not available");
	}

	@Test
	void duplicateWebhookBooksThePaymentIfTheFirstOneFails() {
		ApplicationContext first = start(Payments.class);
		ApplicationContext second = start(Payments.class);
		this.shop.stallNextRun();
		CompletableFuture<Integer> failing = deliver(first.getBean(Payments.class)::book);
		await().until(() -> this.shop.runs() == 1);
		CompletableFuture<Integer> duplicate = deliver(second.getBean(Payments.class)::book);
		await().during(Duration.ofMillis(300)).until(() -> !duplicate.isDone());
		this.shop.failStalledRun();
		assertThat(duplicate.join()).isEqualTo(200);
		await().until(failing::isCompletedExceptionally);
		assertThat(deliver(first.getBean(Payments.class)::book).join()).isEqualTo(200);
		assertThat(this.shop.points()).isOne();
	}

	@Test
	void requestFailsAsBusyAfterItsWaitAndOtherCallersSkipAtOnce() {
		ApplicationContext instance = start(Payments.class);
		Payments payments = instance.getBean(Payments.class);
		List.of("payment", "brief", "polled", "mail").forEach((key) -> hold(instance, key));
		assertThat(deliver(payments::brief)).failsWithin(Duration.ofMinutes(1))
			.withThrowableThat()
			.havingRootCause()
			.isInstanceOf(LockNotAcquiredException.class)
			.withMessageContaining("within 10 ms");
		assertThat(deliver(payments::polled).join()).isEqualTo(200);
		assertThat(deliver(payments::mail).join()).isEqualTo(200);
		// As on the thread of a test with a mock web environment
		RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(new MockHttpServletRequest()));
		payments.brief();

		// As in a servlet filter
		RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(new MockHttpServletRequest() {
		}));
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(payments::brief);
	}

	private CompletableFuture<Integer> deliver(Runnable handler) {
		return CompletableFuture
			.supplyAsync(ThrowingSupplier.of(() -> MockMvcBuilders.standaloneSetup(new Webhook(handler))
				.addInterceptors(new RequestCommitsInterceptor())
				.build()
				.perform(post("/webhook"))
				.andReturn()
				.getResponse()
				.getStatus()), this.threads);
	}

	@ParameterizedTest
	@ValueSource(classes = { Forgotten.class, ForgottenByClass.class })
	void asyncMethodWithoutAResultOrAChoiceStopsTheStart(Class<?> bean) {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> start(bean))
			.withMessageContaining("#send")
			.satisfies((refusal) -> assertThat(refusal.getRemedy()).contains("waitTime", "OnBusy.SKIP"));
	}

	@Test
	void asyncMethodRunsEveryCallOnceItWaits() {
		start(Forgotten.class, "lock.wait-time=1m");
		AtomicInteger runs = new AtomicInteger();
		for (Chosen bean : List.of(start(Chosen.class).getBean(Chosen.class),
				start(Chosen.class).getBean(Chosen.class))) {
			bean.waiting(runs::incrementAndGet);
			bean.waiting(runs::incrementAndGet);
		}
		await().until(() -> runs.get() == 4);
	}

	@RestController
	record Webhook(Runnable handler) {

		@PostMapping("/webhook")
		void receive() {
			this.handler.run();
		}

	}

	static class Points {

		private final ApplicationEventPublisher events;

		private final JdbcTemplate jdbc;

		Points(ApplicationEventPublisher events, JdbcTemplate jdbc) {
			this.events = events;
			this.jdbc = jdbc;
		}

		@Transactional
		public void order(Runnable work) {
			work.run();
			this.events.publishEvent(1);
		}

		@TransactionalEventListener
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "points", mode = LockMode.CORRECTNESS)
		public void award(Integer points) {
			this.jdbc.update(ADD, points);
		}

	}

	static class Payments {

		private final JdbcTemplate jdbc;

		Payments(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		@DistributedLock(key = "payment", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		public void book() {
			this.jdbc.update(ADD, 1);
		}

		@DistributedLock(key = "brief", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP,
				waitTime = "10ms")
		public void brief() {
		}

		@Scheduled(cron = "@hourly")
		@DistributedLock(key = "polled", mode = LockMode.CORRECTNESS, once = "@daily", onBusy = OnBusy.SKIP)
		public void polled() {
		}

		@DistributedLock(key = "mail", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP,
				repeatFailed = false)
		public void mail() {
		}

	}

	@EnableAsync
	static class Forgotten {

		@Async
		@DistributedLock("mail")
		public void send() {
		}

	}

	@Async
	@EnableAsync
	static class ForgottenByClass {

		@DistributedLock("mail")
		public void send() {
		}

	}

	@EnableAsync
	static class Chosen {

		@Async
		@DistributedLock(key = "mail", waitTime = "1m")
		public void waiting(Runnable work) {
			work.run();
		}

		@Async
		@DistributedLock(key = "mail", onBusy = OnBusy.SKIP)
		public void skipping() {
		}

		@Async
		@DistributedLock("mail")
		public CompletableFuture<Void> answering() {
			return CompletableFuture.allOf();
		}

		@Async
		@Scheduled(fixedDelay = 1000)
		@DistributedLock("mail")
		public void scheduled() {
		}

	}

}
