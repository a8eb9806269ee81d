package org.lockspring.messaging;

import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Mono;

import org.springframework.amqp.rabbit.annotation.RabbitHandler;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.scheduling.annotation.Async;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.mockito.Mockito.mock;

/** The reports about listeners that need no broker. */
@Tag("extended")
@UsesServer("h2")
class UnprotectedListenerTests {

	@Test
	void errorHandlerOfALockedListenerIsRefusedUnlessItIsIntended() {
		try (Shop shop = new Shop()) {
			assertThatException()
				.isThrownBy(() -> shop.start("", List.of(Listeners.class, Handlers.class), "lock.on-mistake=fail",
						"lock.correctness.backend=jdbc", "lock.intended.unprotected-listener=*#declared"))
				.withMessageContainingAll("3 mistakes", "its errorHandler", "#kafka", "#repeated", "#ofTheClass");
		}
	}

	@Test
	void manualAcknowledgmentThatNoGuardSeesIsReported() {
		try (Shop shop = new Shop()) {
			ConfigurableApplicationContext instance = shop.start("", List.of(Listeners.class),
					"lock.correctness.backend=jdbc",
					"lock.intended.unprotected-listener=*#kafka,*#repeated,*#declared");
			instance.getBean(Listeners.class).manual(mock(Acknowledgment.class));
			assertThat(ListenerContract.reports(instance)).contains("#manual", "the delivery after a nack is skipped");
		}
	}

	@ParameterizedTest
	@ValueSource(classes = { KafkaFuture.class, RabbitMono.class, JmsFuture.class })
	void asynchronousResultIsRefused(Class<?> listener) {
		assertRefused(listener, "Let it return void or its reply, and wait for its work with join()");
	}

	@ParameterizedTest
	@ValueSource(classes = { AsyncMethod.class, AsyncClass.class })
	void asyncListenerIsRefused(Class<?> listener) {
		assertRefused(listener, "Remove @Async. For parallel deliveries, add concurrency = \"4\"");
	}

	private static void assertRefused(Class<?> listener, String remedy) {
		try (Shop shop = new Shop()) {
			assertThatException().isThrownBy(() -> shop.startWithDefaults("", List.of(listener)))
				.withStackTraceContaining(listener.getSimpleName() + "#on")
				.withStackTraceContaining(remedy);
		}
	}

	@Test
	void listenerStartsIfItIsCorrectedOrDoesNotWantIt() {
		try (Shop shop = new Shop()) {
			assertThat(ListenerContract.reports(shop.startWithDefaults("", List.of(Accepted.class))))
				.doesNotContain("#corrected", "#skipping");
		}
	}

	static class KafkaFuture {

		@KafkaListener(topics = "orders")
		@DistributedLock("orders")
		public CompletableFuture<Void> on() {
			return CompletableFuture.allOf();
		}

	}

	static class RabbitMono {

		@RabbitListener(queues = "orders")
		@DistributedLock("orders")
		public Mono<Void> on() {
			return Mono.empty();
		}

	}

	static class JmsFuture {

		@JmsListener(destination = "orders")
		@DistributedLock("orders")
		public CompletableFuture<Void> on() {
			return CompletableFuture.allOf();
		}

	}

	static class AsyncMethod {

		@Async
		@RabbitListener(queues = "orders")
		@DistributedLock("orders")
		public void on() {
		}

	}

	@Async
	static class AsyncClass {

		@KafkaListener(topics = "orders")
		@DistributedLock("orders")
		public void on() {
		}

	}

	static class Accepted {

		@KafkaListener(topics = "orders", concurrency = "4")
		@DistributedLock("orders")
		public void corrected() {
			CompletableFuture.allOf().join();
		}

		@Async
		@KafkaListener(topics = "orders")
		@DistributedLock(key = "orders", onBusy = OnBusy.SKIP)
		public void skipping() {
		}

	}

	static class Listeners {

		@KafkaListener(topics = "orders", errorHandler = "logging")
		@DistributedLock("orders")
		public void kafka() {
		}

		@RabbitListener(queues = "orders")
		@RabbitListener(queues = "returns", errorHandler = "logging")
		@DistributedLock("orders")
		public void repeated() {
		}

		@KafkaListener(topics = "orders", errorHandler = "rethrowing")
		@DistributedLock("orders")
		public void declared() {
		}

		@KafkaListener(topics = "orders", errorHandler = "logging")
		public void unlocked() {
		}

		@KafkaListener(topics = "orders")
		@DistributedLock(key = "import", mode = LockMode.CORRECTNESS, once = "forever")
		public void manual(Acknowledgment acknowledgment) {
			acknowledgment.acknowledge();
		}

	}

	@RabbitListener(queues = "orders", errorHandler = "logging")
	static class Handlers {

		@RabbitHandler
		@DistributedLock("orders")
		public void ofTheClass() {
		}

	}

}
