package org.lockspring.messaging;

import java.time.Duration;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.messaging.Inbox.Attempts;
import org.lockspring.testing.Examples;

import org.springframework.context.ConfigurableApplicationContext;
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
			"script-header", "script-losing", "script-partial", "returning", "paid-orders", "paid-orders-dlt",
			"paid-batches");

	private EmbeddedKafkaBroker broker;

	private Admin admin;

	private KafkaProducer<String, String> producer;

	@Override
	List<String> startBroker() {
		this.broker = new EmbeddedKafkaKraftBroker(1, 2,
				Stream.of(queues().stream(), SCRIPTS.stream(), Unlocked.queues(UnlockedKafka.KINDS))
					.flatMap((topics) -> topics)
					.toArray(String[]::new))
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
	Class<?> returningListener() {
		return Returning.class;
	}

	@Override
	Class<? extends Unlocked> unlockedListeners() {
		return UnlockedKafka.class;
	}

	@Override
	long position(String queue) throws Exception {
		OffsetAndMetadata next = this.admin.listConsumerGroupOffsets(queue)
			.partitionsToOffsetAndMetadata()
			.get()
			.get(new TopicPartition(queue, Math.floorMod(id("").hashCode(), 2)));
		return (next != null) ? next.offset() : -1;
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
		return position(queue) == this.admin.listOffsets(Map.of(partition, OffsetSpec.latest()))
			.partitionResult(partition)
			.get()
			.offset();
	}

	@Override
	boolean hasGivenUp(String queue) throws Exception {
		return hasAcknowledgedAll(queue);
	}

	@Override
	List<String> deadLetters() {
		return List.of();
	}

	@Test
	void failureAfterACommitDoesNotDropTheRestOfItsBatch() throws Exception {
		try (LockLease held = hold(id("busy"))) {
			Inbox.scripts.put(id("1"),
					() -> this.inbox.storeAndThen(id("deposit"), () -> this.inbox.storeWithoutWaiting(held.key())));
			Inbox.scripts.put(id("2"), () -> this.inbox.storeOnce(id("rest")));
			send("script-batch", List.of(id("1"), id("2")));
			await().during(Duration.ofSeconds(1)).until(() -> Attempts.of(id("busy")) == 2);
		}
		await().until(() -> hasAcknowledgedAll("script-batch"));
		assertThat(List.of(stored(id("busy")), stored(id("rest")))).containsOnly(1);
		assertThat(stored(id("deposit"))).isEqualTo(2);
		assertThat(reports()).contains("of script-batch: it has committed");
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 2 })
	void batchThatLosesItsLockIsRepeated(int size) {
		Inbox.scripts.put(id("1"), () -> twoSteps(3));
		Inbox.scripts.put(id("2"), () -> this.inbox.storeOnce(id("rest")));
		send("script-batch", List.of(id("1"), id("2")).subList(0, size));
		await().until(() -> hasAcknowledgedAll("script-batch"));
		assertThat(List.of(stored(id("second")), stored(id("rest")))).containsExactly(1, size - 1);
	}

	@Test
	void onceListenerThatReturnsHalfOfItsBatchKeepsTheOtherHalf() {
		Stream.of("1", "2").forEach((name) -> Inbox.scripts.put(id(name), () -> this.inbox.store(id(name))));
		send("script-partial", List.of(id("1"), id("2")));
		await().until(() -> hasAcknowledgedAll("script-partial"));
		assertThat(List.of(stored(id("1")), stored(id("2")))).containsOnly(1);
	}

	@Test
	void recipeKeepsABusyRecordAndDeadLettersAFailedOne() throws Exception {
		Examples.requireIn(KafkaErrorHandlerRecipe.class, "guide/events.md", "Your own Kafka error handler");
		try (ConfigurableApplicationContext instance = start(Recipe.class, KafkaErrorHandlerRecipe.class)) {
			Inbox own = instance.getBean(Inbox.class);
			try (LockLease single = hold(id("single")); LockLease batch = hold(id("batch"))) {
				for (String key : List.of(single.key(), batch.key(), id("poison"))) {
					Inbox.scripts.put(key, () -> own.storeOnce(key));
				}
				send("paid-orders", List.of(single.key(), id("poison")));
				send("paid-batches", List.of(batch.key()));
				await().until(() -> Attempts.of(single.key()) > 4 && Attempts.of(batch.key()) > 4);
			}
			await().until(() -> stored(id("single")) == 1 && stored(id("batch")) == 1);
			await().untilAsserted(() -> assertThat(instance.getBean(Recipe.class).dead).containsExactly(id("poison")));
			assertThat(reports(instance)).doesNotContain("listener");
		}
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

	@Import(Factories.class)
	static class Returning {

		@KafkaListener(id = "returning", topics = "returning", containerFactory = "manual")
		@DistributedLock(key = "returning:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void on(String id, Acknowledgment acknowledgment) {
			try {
				Inbox.runScript(id);
				acknowledgment.acknowledge();
			}
			catch (IllegalStateException ex) {
				acknowledgment.nack(Duration.ZERO);
			}
		}

	}

	static class Recipe {

		private final List<String> dead = new CopyOnWriteArrayList<>();

		@KafkaListener(id = "paid-orders", topics = "paid-orders")
		void single(String id) {
			Inbox.runScript(id);
		}

		@KafkaListener(id = "paid-batches", topics = "paid-batches", batch = "true")
		void batch(List<String> ids) {
			for (String id : ids) {
				try {
					Inbox.runScript(id);
				}
				catch (RuntimeException ex) {
					throw new BatchListenerFailedException("A record has failed", ex, ids.indexOf(id));
				}
			}
		}

		@KafkaListener(id = "paid-orders-dlt", topics = "paid-orders-dlt")
		void dead(String id) {
			this.dead.add(id);
		}

	}

	static class Scripts {

		private static final List<String> events = new CopyOnWriteArrayList<>();

		@Bean
		static ConcurrentKafkaListenerContainerFactory<Object, Object> own(ConsumerFactory<Object, Object> consumers) {
			ConcurrentKafkaListenerContainerFactory<Object, Object> factory = factory(consumers);
			factory.setCommonErrorHandler(new DefaultErrorHandler(
					(record, ex) -> events.add(ex.getCause().getClass().getSimpleName()), new FixedBackOff(0, 0)) {
				// A subclass may do anything
			});
			factory.setRecordInterceptor((record, consumer) -> {
				events.add("intercepted");
				return record;
			});
			return factory;
		}

		@KafkaListener(id = "script", topics = "script")
		@KafkaListener(id = "script-losing", topics = "script-losing")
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

		@KafkaListener(id = "script-partial", topics = "script-partial", batch = "true", containerFactory = "manual")
		@DistributedLock(key = "partial:#{#ids[#ids.size() - 1]}", mode = LockMode.CORRECTNESS, once = "forever")
		public void partial(List<String> ids, Acknowledgment acknowledgment) {
			Inbox.runScript(ids.get(0));
			if (ids.size() > 1) {
				acknowledgment.nack(1, Duration.ZERO);
			}
			else {
				acknowledgment.acknowledge();
			}
		}

		@KafkaListener(id = "script-batch", topics = "script-batch", batch = "true")
		public void batch(List<String> ids) {
			ids.forEach(Inbox::runScript);
		}

	}

}
