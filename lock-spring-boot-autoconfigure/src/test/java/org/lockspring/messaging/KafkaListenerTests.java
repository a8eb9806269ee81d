package org.lockspring.messaging;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;

import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.messaging.handler.annotation.Headers;
import org.springframework.messaging.handler.annotation.Payload;
import org.springframework.util.backoff.FixedBackOff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

class KafkaListenerTests extends ListenerContract {

	private static final List<String> SCRIPTS = List.of("script", "script-catching", "script-batch", "script-own",
			"script-header");

	private EmbeddedKafkaBroker broker;

	private Admin admin;

	private KafkaProducer<String, String> producer;

	@Override
	List<String> startBroker() {
		this.broker = new EmbeddedKafkaKraftBroker(1, 2,
				Stream.concat(queues().stream(), SCRIPTS.stream()).toArray(String[]::new))
			.brokerProperties(Map.of("transaction.state.log.replication.factor", "1", "transaction.state.log.min.isr",
					"1", "transaction.state.log.num.partitions", "1", "offsets.topic.num.partitions", "1",
					"group.initial.rebalance.delay.ms", "0", "group.min.session.timeout.ms", "1000"));
		this.broker.afterPropertiesSet();
		String address = this.broker.getBrokersAsString();
		this.admin = Admin.create(Map.of("bootstrap.servers", address));
		this.producer = new KafkaProducer<>(Map.of("bootstrap.servers", address, "linger.ms", "60000"),
				new StringSerializer(), new StringSerializer());
		return List.of("spring.kafka.bootstrap-servers=" + address, "spring.kafka.consumer.auto-offset-reset=earliest",
				"spring.kafka.consumer.heartbeat-interval=200ms", "spring.kafka.consumer.fetch-max-wait=50ms",
				"spring.kafka.listener.poll-timeout=200ms");
	}

	@Override
	void stopBroker() {
		this.producer.close();
		this.admin.close();
		this.broker.destroy();
	}

	@Override
	List<String> victimProperties() {
		return List.of("spring.kafka.consumer.properties.session.timeout.ms=4000");
	}

	@Override
	Class<?> listeners() {
		return Listeners.class;
	}

	@Override
	Class<?> scriptListeners() {
		return Scripts.class;
	}

	@Override
	Class<? extends SmartLifecycle> registry() {
		return KafkaListenerEndpointRegistry.class;
	}

	@Override
	List<String> queues() {
		return List.of("once", "inner", "manual", "batch", "manual-batch", "indexed-batch", "transactional",
				"transactional-batch");
	}

	@Override
	boolean givesUp(String queue) {
		return !queue.equals("transactional-batch");
	}

	@Override
	void send(String queue, List<String> ids) {
		// The messages of a test stay in order, and different tests use both partitions
		int partition = Math.floorMod(id("").hashCode(), 2);
		ids.forEach((id) -> {
			var unused = this.producer.send(new ProducerRecord<>(queue, partition, null, id));
		});
		this.producer.flush();
	}

	@Override
	boolean hasAcknowledgedAll(String queue) throws Exception {
		TopicPartition partition = new TopicPartition(queue, Math.floorMod(id("").hashCode(), 2));
		OffsetAndMetadata next = this.admin.listConsumerGroupOffsets(queue)
			.partitionsToOffsetAndMetadata()
			.get()
			.get(partition);
		return next != null && next.offset() == this.admin.listOffsets(Map.of(partition, OffsetSpec.latest()))
			.partitionResult(partition)
			.get()
			.offset();
	}

	@Override
	List<String> deadLetters() {
		return List.of();
	}

	@Test
	void failureAfterACommitDoesNotDropTheRestOfItsBatch() throws Exception {
		try (LockLease held = hold(id("busy"))) {
			Inbox.scripts.put(id("1"),
					() -> this.inbox.storeAndThen(id("deposit"), () -> this.inbox.storeLocked(held.key())));
			Inbox.scripts.put(id("2"), () -> this.inbox.storeOnce(id("rest")));
			send("script-batch", List.of(id("1"), id("2")));
			await().until(() -> hasAcknowledgedAll("script-batch"));
		}
		assertThat(stored(id("rest"))).isOne();
		assertThat(stored(id("deposit"))).isEqualTo(2);
		assertThat(reports()).contains("of script-batch: it has committed");
	}

	@Test
	void acknowledgmentThatCannotWaitForTheCommitIsReported() throws Exception {
		send("script-header", List.of(id("first")));
		await().until(() -> hasAcknowledgedAll("script-header"));
		assertThat(reports()).containsOnlyOnce("it acknowledges manually").contains("Scripts#header");
	}

	@Test
	void handlerAndInterceptorOfTheApplicationGetTheRefusal() throws Exception {
		try (LockLease held = hold(id("busy"))) {
			play("script-own", () -> this.inbox.storeLocked(held.key()));
			await().until(() -> hasAcknowledgedAll("script-own"));
		}
		assertThat(Scripts.events).containsExactly("intercepted", "LockNotAcquiredException");
		assertThat(reports()).contains("of script-own: the application's own error handling");
	}

	private static ConcurrentKafkaListenerContainerFactory<Object, Object> factory(
			ConsumerFactory<Object, Object> consumers) {
		ConcurrentKafkaListenerContainerFactory<Object, Object> factory = new ConcurrentKafkaListenerContainerFactory<>();
		factory.setConsumerFactory(consumers);
		factory.getContainerProperties().setPollTimeout(200);
		return factory;
	}

	@Import(Factories.class)
	static class Listeners {

		private final Inbox inbox;

		Listeners(Inbox inbox) {
			this.inbox = inbox;
		}

		@KafkaListener(id = "once", topics = "once")
		@DistributedLock(key = "once:#{#id.substring(5)}", mode = LockMode.CORRECTNESS, once = "forever")
		public void once(String id) {
			this.inbox.store(id);
			this.inbox.linger(id);
		}

		@KafkaListener(id = "inner", topics = "inner")
		@KafkaListener(id = "transactional", topics = "transactional", containerFactory = "transactional")
		public void inner(String id) {
			this.inbox.storeOnce(id);
		}

		@KafkaListener(id = "manual", topics = "manual", containerFactory = "manual")
		@DistributedLock(key = "manual:#{#id.substring(7)}", mode = LockMode.CORRECTNESS, once = "forever")
		public void manual(String id, Acknowledgment acknowledgment) {
			this.inbox.store(id);
			acknowledgment.acknowledge();
			this.inbox.linger(id);
		}

		@KafkaListener(id = "batch", topics = "batch", batch = "true")
		@KafkaListener(id = "transactional-batch", topics = "transactional-batch", batch = "true",
				containerFactory = "transactional")
		public void batch(List<String> ids) {
			ids.forEach(this.inbox::storeOnce);
		}

		@KafkaListener(id = "manual-batch", topics = "manual-batch", batch = "true", containerFactory = "manual")
		public void manualBatch(List<String> ids, Acknowledgment acknowledgment) {
			ids.forEach(this.inbox::storeOnce);
			acknowledgment.acknowledge();
		}

		@KafkaListener(id = "indexed-batch", topics = "indexed-batch", batch = "true")
		public void indexedBatch(List<ConsumerRecord<String, String>> records) {
			for (ConsumerRecord<String, String> record : records) {
				try {
					this.inbox.storeOnce(record.value());
				}
				catch (RuntimeException ex) {
					throw new BatchListenerFailedException("A record has failed", ex, record);
				}
			}
		}

	}

	static class Factories {

		@Bean
		ConcurrentKafkaListenerContainerFactory<Object, Object> manual(ConsumerFactory<Object, Object> consumers) {
			ConcurrentKafkaListenerContainerFactory<Object, Object> factory = factory(consumers);
			factory.getContainerProperties().setAckMode(ContainerProperties.AckMode.MANUAL_IMMEDIATE);
			return factory;
		}

		@Bean
		ConcurrentKafkaListenerContainerFactory<Object, Object> transactional(ConsumerFactory<Object, Object> consumers,
				DefaultKafkaProducerFactory<?, ?> producers) {
			producers.setTransactionIdPrefix(UUID.randomUUID().toString());
			ConcurrentKafkaListenerContainerFactory<Object, Object> factory = factory(consumers);
			factory.getContainerProperties().setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
			return factory;
		}

	}

	static class Scripts {

		private static final List<String> events = new CopyOnWriteArrayList<>();

		@Bean
		static ConcurrentKafkaListenerContainerFactory<Object, Object> own(ConsumerFactory<Object, Object> consumers) {
			ConcurrentKafkaListenerContainerFactory<Object, Object> factory = factory(consumers);
			factory.setCommonErrorHandler(new DefaultErrorHandler(
					(record, ex) -> events.add(ex.getCause().getClass().getSimpleName()), new FixedBackOff(0, 0)));
			factory.setRecordInterceptor((record, consumer) -> {
				events.add("intercepted");
				return record;
			});
			return factory;
		}

		@KafkaListener(id = "script", topics = "script")
		@KafkaListener(id = "script-catching", topics = "script-catching")
		@KafkaListener(id = "script-own", topics = "script-own", containerFactory = "own")
		public void single(String id) {
			Inbox.runScript(id);
		}

		@KafkaListener(id = "script-header", topics = "script-header", containerFactory = "manual")
		@DistributedLock(key = "header:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void header(@Payload String id, @Headers Map<String, Object> headers) {
			((Acknowledgment) headers.get(KafkaHeaders.ACKNOWLEDGMENT)).acknowledge();
		}

		@KafkaListener(id = "script-batch", topics = "script-batch", batch = "true")
		public void batch(List<String> ids) {
			ids.forEach(Inbox::runScript);
		}

	}

}
