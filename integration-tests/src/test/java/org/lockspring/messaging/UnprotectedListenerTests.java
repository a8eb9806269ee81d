package org.lockspring.messaging;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.testing.UsesServer;

import org.springframework.amqp.rabbit.annotation.RabbitHandler;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.support.Acknowledgment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

/** The reports about listeners that need no broker. */
@Tag("extended")
@UsesServer("h2")
class UnprotectedListenerTests {

	@Test
	void errorHandlerOfALockedListenerIsReportedUnlessItIsIntended() {
		try (Shop shop = new Shop()) {
			String reports = ListenerContract.reports(shop.start("", List.of(Listeners.class, Handlers.class),
					"lock.correctness.backend=jdbc", "lock.intended.unprotected-listener=*#declared"));
			assertThat(reports).contains("its errorHandler", "#kafka", "#repeated", "#ofTheClass")
				.doesNotContain("#declared", "#unlocked", "#manual");
		}
	}

	@Test
	void manualAcknowledgmentThatNoGuardSeesIsReported() {
		try (Shop shop = new Shop()) {
			ConfigurableApplicationContext instance = shop.start("", List.of(Listeners.class),
					"lock.correctness.backend=jdbc");
			instance.getBean(Listeners.class).manual(mock(Acknowledgment.class));
			assertThat(ListenerContract.reports(instance)).contains("#manual", "the delivery after a nack is skipped");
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
