package org.lockspring.messaging;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.testing.UsesServer;

import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.test.condition.EmbeddedKafkaCondition;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.stereotype.Component;
import org.springframework.util.backoff.FixedBackOff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The recipes for Kafka in docs/events.md. Each of two instances has one partition. */
@Tag("slow")
@UsesServer("h2")
@EmbeddedKafka(partitions = 2, topics = KafkaRecipeTests.TOPIC,
		brokerProperties = { "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
				"transaction.state.log.num.partitions=1", "offsets.topic.num.partitions=1" })
class KafkaRecipeTests {

	static final String TOPIC = "paid-orders";

	private static final int DEFAULT_ATTEMPTS = 10;

	private final Shop shop = new Shop();

	private final String brokers = EmbeddedKafkaCondition.getBroker().getBrokersAsString();

	@AfterEach
	void stop() {
		this.shop.close();
	}

	@ParameterizedTest
	@CsvSource({ "jdbc, false", "transaction, true" })
	void duplicateWaitsForItsRivalAndBothAreAcknowledgedAfterOneCommit(String backend, boolean transactional)
			throws Exception {
		List<ApplicationContext> instances = List.of(start(backend, transactional, "first-"),
				start(backend, transactional, "second-"));
		await().atMost(60, TimeUnit.SECONDS)
			.until(() -> instances.stream().allMatch(KafkaRecipeTests::hasOnePartition));
		this.shop.stallNextRun();
		long original = send(0);
		await().atMost(30, TimeUnit.SECONDS).until(() -> this.shop.runs() == 1);
		long duplicate = send(1);
		await().atMost(60, TimeUnit.SECONDS)
			.until(() -> instances.stream()
				.anyMatch((instance) -> instance.getBean(BusyDeliveries.class).count.get() > DEFAULT_ATTEMPTS));
		assertThat(acknowledged(1, duplicate)).isFalse();
		this.shop.failStalledRun();
		await().atMost(30, TimeUnit.SECONDS).until(() -> acknowledged(0, original) && acknowledged(1, duplicate));
		assertThat(this.shop.runs()).isEqualTo(2);
		assertThat(this.shop.points()).isOne();
	}

	@Test
	void examplesAreThoseOfTheGuide() throws IOException {
		Shop.requireExamplesIn("Kafka", KafkaRecipeTests.class);
	}

	private ApplicationContext start(String backend, boolean transactional, String name) {
		List<String> properties = new ArrayList<>(List.of("lock.correctness.backend=" + backend,
				"spring.kafka.bootstrap-servers=" + this.brokers, "spring.kafka.consumer.auto-offset-reset=earliest",
				"spring.kafka.consumer.heartbeat-interval=200ms", "spring.kafka.consumer.fetch-max-wait=50ms"));
		if (transactional) {
			properties.add("spring.kafka.producer.transaction-id-prefix=" + name);
		}
		return this.shop.start(".*[.]KafkaAutoConfiguration",
				List.of(Rewards.class, BusyDeliveries.class,
						transactional ? KafkaTransactions.class : KafkaRetries.class),
				properties.toArray(String[]::new));
	}

	private static boolean hasOnePartition(ApplicationContext instance) {
		return instance.getBean(KafkaListenerEndpointRegistry.class)
			.getListenerContainers()
			.stream()
			.allMatch((container) -> container.getAssignedPartitions().size() == 1);
	}

	/** Return the offset of the record. */
	private long send(int partition) throws Exception {
		try (KafkaProducer<String, String> producer = new KafkaProducer<>(Map.of("bootstrap.servers", this.brokers),
				new StringSerializer(), new StringSerializer())) {
			return producer.send(new ProducerRecord<>(TOPIC, partition, "17", "ann")).get().offset();
		}
	}

	private boolean acknowledged(int partition, long offset) throws Exception {
		try (Admin admin = Admin.create(Map.of("bootstrap.servers", this.brokers))) {
			OffsetAndMetadata next = admin.listConsumerGroupOffsets("rewards")
				.partitionsToOffsetAndMetadata()
				.get()
				.get(new TopicPartition(TOPIC, partition));
			return next != null && next.offset() > offset;
		}
	}

	static class BusyDeliveries implements RecordInterceptor<Object, Object> {

		private final AtomicInteger count = new AtomicInteger();

		@Override
		public ConsumerRecord<Object, Object> intercept(ConsumerRecord<Object, Object> record,
				Consumer<Object, Object> consumer) {
			return record;
		}

		@Override
		public void failure(ConsumerRecord<Object, Object> record, Exception ex, Consumer<Object, Object> consumer) {
			if (ex.getCause() instanceof LockNotAcquiredException) {
				this.count.incrementAndGet();
			}
		}

	}

	@Component
	static class Rewards {

		private final JdbcTemplate jdbc;

		Rewards(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		@KafkaListener(topics = "paid-orders", groupId = "rewards")
		@DistributedLock(key = "rewards:#{#orderId}", mode = LockMode.CORRECTNESS, once = "forever")
		public void on(String customer, @Header(KafkaHeaders.RECEIVED_KEY) String orderId) {
			this.jdbc.update("UPDATE customer SET points = points + 1 WHERE id = ?", customer);
		}

	}

	@Configuration
	static class KafkaRetries {

		@Bean
		DefaultErrorHandler errorHandler() {
			return new DefaultErrorHandler(new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS));
		}

	}

	@Configuration
	static class KafkaTransactions {

		@Bean
		@Primary
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

		@Bean
		DefaultAfterRollbackProcessor<Object, Object> afterRollbackProcessor() {
			return new DefaultAfterRollbackProcessor<>(new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS));
		}

	}

}
