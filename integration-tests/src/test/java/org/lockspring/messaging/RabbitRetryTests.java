package org.lockspring.messaging;

import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.RabbitServer;
import org.lockspring.testing.UsesServer;

import org.springframework.amqp.AmqpRejectAndDontRequeueException;
import org.springframework.amqp.core.Declarables;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.config.ContainerCustomizer;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Spring Boot's retry of RabbitMQ listeners, with the library's defaults. */
@Tag("slow")
@UsesServer({ "rabbitmq", "h2" })
class RabbitRetryTests {

	/** Six come before the first return to the queue, and one more is the retry. */
	private static final int MANY_ATTEMPTS = 7;

	private static RabbitServer server;

	private final Shop shop = new Shop();

	private final String queue = UUID.randomUUID().toString();

	private ConfigurableApplicationContext instance;

	private Orders orders;

	private List<String> dead;

	@BeforeAll
	static void startBroker() throws IOException {
		server = new RabbitServer();
	}

	@AfterAll
	static void stopBroker() {
		server.close();
	}

	@AfterEach
	void stop() {
		this.shop.close();
	}

	@ParameterizedTest
	@CsvSource({ "simple, true", "simple, false", "direct, true", "direct, false" })
	void onlyAMessageThatFailsByItselfExhaustsTheRetry(String type, boolean stateless) {
		start(type, stateless, Orders.class, Listeners.class);
		shipAfterWaiting("first", "first");
		send("first", "duplicate");
		send("poison", "poison");
		await().until(() -> this.dead.contains("poison"));
		assertThat(this.dead).containsExactly("poison");
		assertThat(this.orders.shipped()).containsExactly("first");
		assertThat(this.orders.attempts("poison")).isEqualTo(2);
		assertThat(ListenerContract.reports(this.instance)).doesNotContain("unprotected-listener");
	}

	@Test
	void statefulRetryKeepsAMessageWithoutAnId() {
		start("simple", false, Orders.class, Listeners.class);
		try (LockLease held = hold("first")) {
			send("first", null);
			// Its second return to the queue is that of a redelivered message
			await().until(() -> this.orders.attempts("first") > MANY_ATTEMPTS && held.isValid());
		}
		await().until(() -> this.orders.shipped().contains("first"));
	}

	@Test
	void errorHandlerBehindTheRetryDoesNotGetAWaitingMessage() {
		start("simple", true, Orders.class, Listeners.class, Rejecting.class);
		shipAfterWaiting("first", null);
	}

	@Test
	void messageOutlastsAnErrorInItsListener() {
		start("simple", true, Orders.class, Listeners.class);
		send("first", null);
		send("express", null);
		await().until(() -> this.orders.attempts("express") > 4 || !this.dead.isEmpty());
		assertThat(this.dead).isEmpty();
	}

	private void shipAfterWaiting(String order, String id) {
		try (LockLease held = hold(order)) {
			send(order, id);
			await().until(() -> this.orders.attempts(order) > MANY_ATTEMPTS || !this.dead.isEmpty());
			assertThat(this.dead).as(held.key()).isEmpty();
		}
		await().until(() -> this.orders.shipped().contains(order));
	}

	private void start(String type, boolean stateless, Class<?>... beans) {
		String retry = "spring.rabbitmq.listener." + type + ".retry.";
		this.instance = this.shop.startWithDefaults(".*[.]RabbitAutoConfiguration", List.of(beans),
				"queue=" + this.queue, "spring.rabbitmq.host=127.0.0.1", "spring.rabbitmq.port=" + server.port(),
				"spring.rabbitmq.listener.type=" + type, retry + "enabled=true", retry + "stateless=" + stateless,
				retry + "initial-interval=10ms",
				// For Spring Boot 3 and 4
				retry + "max-attempts=2", retry + "max-retries=1");
		this.orders = this.instance.getBean(Orders.class);
		this.dead = this.instance.getBean(Listeners.class).dead;
	}

	private LockLease hold(String order) {
		return this.instance.getBean(LockTemplate.class)
			.acquire(LockRequest.of("order:" + order).withMode(LockMode.CORRECTNESS));
	}

	private void send(String order, String id) {
		this.instance.getBean(RabbitTemplate.class).convertAndSend(this.queue, (Object) order, (message) -> {
			message.getMessageProperties().setMessageId(id);
			return message;
		});
	}

	static class Listeners {

		private final List<String> dead = new CopyOnWriteArrayList<>();

		private final Orders orders;

		Listeners(Orders orders) {
			this.orders = orders;
		}

		@Bean
		static Declarables queues(@Value("${queue}") String queue) {
			return new Declarables(QueueBuilder.durable(queue + "-dead").build(),
					QueueBuilder.durable(queue).deadLetterExchange("").deadLetterRoutingKey(queue + "-dead").build());
		}

		@RabbitListener(queues = "${queue}")
		void on(String order) {
			this.orders.on(order);
		}

		@RabbitListener(queues = "${queue}-dead")
		void onDead(String order) {
			this.dead.add(order);
		}

	}

	static class Rejecting implements ContainerCustomizer<SimpleMessageListenerContainer> {

		@Override
		public void configure(SimpleMessageListenerContainer container) {
			container.setErrorHandler((failure) -> {
				throw new AmqpRejectAndDontRequeueException("The message has failed");
			});
		}

	}

}
