package org.lockspring.messaging;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.DltHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.test.condition.EmbeddedKafkaCondition;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.backoff.FixedBackOff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The retries that Spring Kafka offers, with the library's defaults. */
@Tag("slow")
@UsesServer("h2")
@EmbeddedKafka(partitions = 1,
		brokerProperties = { "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
				"transaction.state.log.num.partitions=1", "offsets.topic.num.partitions=1",
				"group.initial.rebalance.delay.ms=0" })
class KafkaRetryTests {

	/** Each kind of retry gives up after this many. */
	private static final int ATTEMPTS = 2;

	private final Shop shop = new Shop();

	private final String topic = UUID.randomUUID().toString();

	private ConfigurableApplicationContext instance;

	private Orders orders;

	private List<Object> dead;

	@AfterEach
	void stop() {
		this.shop.close();
	}

	static Stream<List<Class<?>>> retries() {
		return Stream.of(List.of(RetryTopics.class, ThreadPoolTaskScheduler.class),
				List.of(Records.class, Handler.class), List.of(Batches.class, Handler.class),
				List.of(Records.class, HandlerWithoutSeeks.class), List.of(Batches.class, HandlerWithoutSeeks.class),
				List.of(Records.class, Transactions.class, Processor.class),
				List.of(Records.class, Transactions.class, Handler.class),
				List.of(Batches.class, Transactions.class, Handler.class));
	}

	@ParameterizedTest
	@MethodSource("retries")
	void onlyARecordThatFailsByItselfExhaustsTheRetry(List<Class<?>> beans) {
		start(beans);
		try (LockLease held = this.instance.getBean(LockTemplate.class)
			.acquire(LockRequest.of("order:first").withMode(LockMode.CORRECTNESS))) {
			send("first");
			await().until(() -> this.orders.attempts("first") > ATTEMPTS + 1 || !this.dead.isEmpty());
			assertThat(this.dead).as(held.key()).isEmpty();
		}
		await().until(() -> this.orders.shipped().contains("first"));
		int before = this.orders.attempts("first");
		send("first");
		await().until(() -> this.orders.attempts("first") > before);
		send("poison");
		await().until(() -> this.dead.contains("poison"));
		assertThat(this.dead).containsExactly("poison");
		assertThat(this.orders.attempts("poison")).isEqualTo(ATTEMPTS);
		assertThat(this.orders.shipped()).containsExactly("first");
		assertThat(ListenerContract.reports(this.instance)).doesNotContain("unprotected-listener");
	}

	@Test
	void recordOutlastsAnErrorInItsListener() {
		start(List.of(Records.class, Handler.class));
		send("first");
		send("express");
		await().until(() -> this.orders.attempts("express") > ATTEMPTS + 1 || !this.dead.isEmpty());
		assertThat(this.dead).isEmpty();
	}

	@Test
	void errorAfterACommitNeitherRepeatsItNorLosesTheRecord() {
		start(List.of(Committing.class, Handler.class));
		send("first");
		send("express");
		await().until(() -> this.orders.attempts("express") > 0);
		await().during(Duration.ofSeconds(1))
			.failFast(() -> this.shop.points() > 2)
			.until(() -> this.shop.points() == 2);
		this.instance.close();
		assertThat(this.dead).isEmpty();

		start(List.of(Records.class, Handler.class));
		await().until(() -> this.orders.attempts("express") > 0);
	}

	@Test
	void blankIdIsAFaultOfItsRecord() {
		start(List.of(Records.class, Handler.class));
		send(" ");
		await().until(() -> this.dead.contains(" "));
	}

	private void start(List<Class<?>> beans) {
		List<Class<?>> all = new ArrayList<>(beans);
		all.addAll(List.of(Orders.class, Dead.class));
		List<String> properties = new ArrayList<>(List.of("topic=" + this.topic,
				"spring.kafka.bootstrap-servers=" + EmbeddedKafkaCondition.getBroker().getBrokersAsString(),
				"spring.kafka.consumer.group-id=" + this.topic, "spring.kafka.consumer.auto-offset-reset=earliest",
				"spring.kafka.consumer.fetch-max-wait=50ms", "spring.kafka.consumer.heartbeat-interval=200ms",
				"spring.kafka.listener.poll-timeout=200ms", "logging.level.org.apache.kafka=warn"));
		if (beans.contains(Transactions.class)) {
			properties.add("spring.kafka.producer.transaction-id-prefix=" + this.topic);
		}
		this.instance = this.shop.startWithDefaults(".*[.]KafkaAutoConfiguration", all,
				properties.toArray(String[]::new));
		this.orders = this.instance.getBean(Orders.class);
		this.dead = this.instance.getBean(Dead.class).values;
	}

	private void send(String order) {
		@SuppressWarnings("unchecked")
		KafkaTemplate<String, String> kafka = this.instance.getBean(KafkaTemplate.class);
		(kafka.isTransactional() ? kafka.executeInTransaction((operations) -> operations.send(this.topic, order))
				: kafka.send(this.topic, order))
			.join();
	}

	static class Dead {

		private final List<Object> values = new CopyOnWriteArrayList<>();

	}

	record Records(Orders orders) {

		@KafkaListener(topics = "${topic}")
		void on(String order) {
			this.orders.on(order);
		}

	}

	record Committing(Orders orders, TransactionTemplate transactions, JdbcTemplate jdbc) {

		@KafkaListener(topics = "${topic}")
		void on(String order) {
			this.transactions
				.executeWithoutResult((status) -> this.jdbc.update("UPDATE customer SET points = points + 1"));
			this.orders.on(order);
		}

	}

	record Batches(Orders orders) {

		@KafkaListener(topics = "${topic}", batch = "true")
		void on(List<String> batch) {
			batch.forEach(this.orders::on);
		}

	}

	record RetryTopics(Orders orders, Dead dead) {

		@RetryableTopic(attempts = "" + ATTEMPTS)
		@KafkaListener(topics = "${topic}")
		void on(String order) {
			this.orders.on(order);
		}

		@DltHandler
		void onDead(String order) {
			this.dead.values.add(order);
		}

	}

	static class Handler {

		@Bean
		static DefaultErrorHandler errorHandler(Dead dead) {
			return new DefaultErrorHandler((record, failure) -> dead.values.add(record.value()),
					new FixedBackOff(0, ATTEMPTS - 1));
		}

	}

	static class HandlerWithoutSeeks {

		@Bean
		static CommonErrorHandler errorHandler(Dead dead) {
			DefaultErrorHandler handler = Handler.errorHandler(dead);
			handler.setSeekAfterError(false);
			return handler;
		}

	}

	static class Processor {

		@Bean
		static DefaultAfterRollbackProcessor<Object, Object> processor(Dead dead) {
			return new DefaultAfterRollbackProcessor<>((record, failure) -> dead.values.add(record.value()),
					new FixedBackOff(0, ATTEMPTS - 1));
		}

	}

	@Import(KafkaRecipeTests.KafkaTransactions.class)
	static class Transactions {

	}

}
