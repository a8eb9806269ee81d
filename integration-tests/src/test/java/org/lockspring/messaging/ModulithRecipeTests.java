package org.lockspring.messaging;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.Examples;
import org.lockspring.testing.UsesServer;

import org.springframework.aop.interceptor.AsyncUncaughtExceptionHandler;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.modulith.events.IncompleteEventPublications;
import org.springframework.scheduling.annotation.AsyncConfigurer;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The recipe for Spring Modulith in docs/guide/events.md, on two instances. */
@Tag("slow")
@UsesServer("h2")
class ModulithRecipeTests {

	private static final String RETURNED = "returned";

	private static final String BUSY = "LockNotAcquiredException";

	private final Shop shop = new Shop();

	@AfterEach
	void stop() {
		this.shop.close();
	}

	private ApplicationContext start(Class<?> listener, String backend) {
		return this.shop.start("org[.]springframework[.]modulith[.]events[.].*", List.of(listener, Deliveries.class),
				"lock.correctness.backend=" + backend,
				"spring.modulith.events.jdbc.schema-initialization.enabled=true");
	}

	private static void publish(ApplicationContext instance) {
		instance.getBean(TransactionTemplate.class)
			.executeWithoutResult((status) -> instance.publishEvent(new Loyalty.OrderPaid(17, "ann")));
	}

	private static void resubmit(ApplicationContext instance) {
		instance.getBean(IncompleteEventPublications.class).resubmitIncompletePublications((publication) -> true);
	}

	private static String outcome(ApplicationContext instance) throws InterruptedException {
		return instance.getBean(Deliveries.class).outcomes.poll(30, TimeUnit.SECONDS);
	}

	private int incomplete() {
		return this.shop.jdbc()
			.queryForObject("SELECT COUNT(*) FROM event_publication WHERE completion_date IS NULL", Integer.class);
	}

	@Test
	void exampleRunsWithTheDefaultsAndWithoutAReport() throws Exception {
		ConfigurableApplicationContext instance = this.shop.startWithDefaults(
				"org[.]springframework[.]modulith[.]events[.].*", List.of(Loyalty.class, Deliveries.class),
				"spring.modulith.events.jdbc.schema-initialization.enabled=true");
		publish(instance);
		assertThat(outcome(instance)).isEqualTo(RETURNED);
		assertThat(this.shop.points()).isOne();
		assertThat(ListenerContract.reports(instance)).isEqualTo("[]");
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void duplicateIsAcknowledgedWithoutRunningAgain(String backend) throws Exception {
		ApplicationContext first = start(Loyalty.class, backend);
		ApplicationContext second = start(Loyalty.class, backend);
		publish(first);
		assertThat(outcome(first)).isEqualTo(RETURNED);
		assertThat(incomplete()).isZero();
		// As after a crash between the commit and Modulith's own update
		this.shop.jdbc().update("UPDATE event_publication SET completion_date = NULL");
		resubmit(second);
		assertThat(outcome(second)).isEqualTo(RETURNED);
		assertThat(incomplete()).isZero();
		assertThat(this.shop.runs()).isOne();
		assertThat(this.shop.points()).isOne();
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void eventSurvivesABusyDeliveryWhoseRivalFails(String backend) throws Exception {
		ApplicationContext first = start(Loyalty.class, backend);
		ApplicationContext second = start(Loyalty.class, backend);
		this.shop.stallNextRun();
		publish(first);
		await().until(() -> this.shop.runs() == 1);
		// Modulith 2 resubmits only once, unless it has seen the failure
		for (int i = 0; i < 2; i++) {
			resubmit(second);
			assertThat(outcome(second)).isEqualTo(BUSY);
		}
		this.shop.failStalledRun();
		assertThat(outcome(first)).isEqualTo("IllegalStateException");
		assertThat(incomplete()).isOne();
		assertThat(this.shop.points()).isZero();
		resubmit(second);
		assertThat(outcome(second)).isEqualTo(RETURNED);
		assertThat(incomplete()).isZero();
		assertThat(this.shop.points()).isOne();
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void instancesThatResubmitAtTheSameTimeHandleEachEventOnce(String backend) {
		List<ApplicationContext> instances = List.of(start(Loyalty.class, backend), start(Loyalty.class, backend));
		for (int i = 0; i < 20; i++) {
			ApplicationContext instance = instances.get(i % 2);
			Loyalty.OrderPaid event = new Loyalty.OrderPaid(i / 2, "ann");
			instance.getBean(TransactionTemplate.class).executeWithoutResult((status) -> instance.publishEvent(event));
		}
		await().atMost(60, TimeUnit.SECONDS).until(() -> {
			instances.parallelStream().forEach(ModulithRecipeTests::resubmit);
			return incomplete() == 0;
		});
		assertThat(this.shop.points()).isEqualTo(10);
	}

	@Test
	void leaseThatSkipsStillLeavesThePublicationIncomplete() throws Exception {
		ApplicationContext instance = start(Skipping.class, "jdbc");
		try (LockLease held = instance.getBean(LockTemplate.class).acquire(LockRequest.of("skipping"))) {
			publish(instance);
			assertThat(outcome(instance)).isEqualTo(RETURNED);
		}
		assertThat(incomplete()).isOne();
	}

	@Test
	void examplesAreThoseOfTheGuide() throws IOException {
		Examples.requireIn(ModulithRecipeTests.class, "guide/events.md", "Spring Modulith");
	}

	/** Tells how the asynchronous calls have ended. */
	static class Deliveries implements AsyncConfigurer {

		private static final ThreadLocal<String> outcome = ThreadLocal.withInitial(() -> RETURNED);

		private final BlockingQueue<String> outcomes = new LinkedBlockingQueue<>();

		@Override
		public Executor getAsyncExecutor() {
			return (task) -> new Thread(() -> {
				task.run();
				this.outcomes.add(outcome.get());
			}).start();
		}

		@Override
		public AsyncUncaughtExceptionHandler getAsyncUncaughtExceptionHandler() {
			return (ex, method, arguments) -> outcome.set(ex.getClass().getSimpleName());
		}

	}

	static class Skipping {

		@ApplicationModuleListener
		@DistributedLock(key = "skipping", onBusy = OnBusy.SKIP)
		public void on(Loyalty.OrderPaid event) {
		}

	}

	@Component
	static class Loyalty {

		private final JdbcTemplate jdbc;

		Loyalty(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		@ApplicationModuleListener
		@DistributedLock(key = "loyalty:#{#event.orderId}", mode = LockMode.CORRECTNESS, once = "forever")
		public void on(OrderPaid event) {
			this.jdbc.update("UPDATE customer SET points = points + 1 WHERE id = ?", event.customer());
		}

		record OrderPaid(long orderId, String customer) {
		}

	}

}
