package org.lockspring.messaging;

import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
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
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockRun;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.LockFaults;
import org.lockspring.once.LockRuns;
import org.lockspring.testing.Examples;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.UsesServer;

import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.test.condition.EmbeddedKafkaCondition;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.backoff.FixedBackOff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

/**
 * What docs/guide/events.md says about Kafka. Of two instances, each has one partition.
 */
@Tag("slow")
@UsesServer("h2")
@EmbeddedKafka(partitions = 2, topics = { KafkaRecipeTests.TOPIC, "forwarded" },
		brokerProperties = { "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
				"transaction.state.log.num.partitions=1", "offsets.topic.num.partitions=1",
				"group.initial.rebalance.delay.ms=0" })
class KafkaRecipeTests {

	static final String TOPIC = "paid-orders";

	private static final int DEFAULT_ATTEMPTS = 10;

	private final String topic = UUID.randomUUID().toString();

	private final Shop shop = new Shop();

	private final List<String> extraProperties = new ArrayList<>();

	private final String brokers = EmbeddedKafkaCondition.getBroker().getBrokersAsString();

	@AfterEach
	void stop() {
		this.shop.close();
	}

	@ParameterizedTest
	@CsvSource({ "jdbc, false", "transaction, true" })
	void duplicateWaitsForItsRivalAndBothAreAcknowledgedAfterOneCommit(String backend, boolean transactional)
			throws Exception {
		List<ApplicationContext> instances = List.of(start(backend, transactional, Rewards.class, BusyDeliveries.class),
				start(backend, transactional, Rewards.class, BusyDeliveries.class));
		await().atMost(60, TimeUnit.SECONDS)
			.until(() -> instances.stream().allMatch(KafkaRecipeTests::hasOnePartition));
		this.shop.stallNextRun();
		long original = send(TOPIC, 0, "ann");
		await().atMost(30, TimeUnit.SECONDS).until(() -> this.shop.runs() == 1);
		long duplicate = send(TOPIC, 1, "ann");
		await().atMost(60, TimeUnit.SECONDS)
			.until(() -> instances.stream()
				.anyMatch((instance) -> instance.getBean(BusyDeliveries.class).count.get() > DEFAULT_ATTEMPTS));
		assertThat(acknowledged(1, duplicate)).isFalse();
		this.shop.failStalledRun();
		await().atMost(30, TimeUnit.SECONDS).until(() -> acknowledged(0, original) && acknowledged(1, duplicate));
		assertThat(this.shop.runs()).isEqualTo(2);
		assertThat(this.shop.points()).isOne();
	}

	@ParameterizedTest
	@CsvSource({ "false, false, busy", "false, true, unavailable", "true, false, unavailable" })
	void onlyARecordThatFailsByItselfIsDropped(boolean transactional, boolean batch, String fault) throws Exception {
		ApplicationContext instance = startOnOwnTopic(transactional, Work.class, batch ? Batches.class : Records.class);
		Work work = instance.getBean(Work.class);
		LockFaults faults = instance.getBean(LockFaults.class);
		if (fault.equals("busy")) {
			faults.makeBusy("work");
		}
		else {
			faults.makeUnavailable();
		}
		send(this.topic, 0, "first");
		soon().until(() -> work.attemptsOf("first") > DEFAULT_ATTEMPTS);
		faults.reset();
		soon().until(() -> work.done.contains("first"));
		send(this.topic, 0, "poison");
		soon().until(() -> work.attemptsOf("poison") > 0);
		send(this.topic, 0, "last");
		soon().until(() -> work.done.contains("last"));
		assertThat(work.attemptsOf("poison")).isEqualTo(DEFAULT_ATTEMPTS);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void errorHandlingOfTheApplicationIsKept(boolean transactional) throws Exception {
		ApplicationContext instance = startOnOwnTopic(transactional, Work.class, Records.class,
				transactional ? OwnProcessor.class : OwnHandler.class);
		Work work = instance.getBean(Work.class);
		instance.getBean(LockFaults.class).makeBusy("work");
		send(this.topic, 0, "first");
		send(this.topic, 0, "last");
		soon().until(() -> work.attemptsOf("last") > 0 || work.attemptsOf("first") > 2);
		assertThat(work.attemptsOf("first")).isEqualTo(2);
		assertThat(reports(instance)).anyMatch((report) -> report.contains("own error handling"));
	}

	@Test
	void handlerOfTheGuideKeepsARecordWhoseTransactionCannotBegin() {
		EmbeddedKafkaCondition.getBroker().addTopics(this.topic);
		this.extraProperties.add("spring.datasource.hikari.connection-timeout=2000");
		ApplicationContext instance = start("transaction", false, Payments.class, KafkaErrorHandlerRecipe.class);
		List<Integer> attempts = new CopyOnWriteArrayList<>();
		instance.getBean(DefaultErrorHandler.class)
			.setRetryListeners((record, failure, attempt) -> attempts.add(attempt));
		this.shop.jdbc().execute((Statement statement) -> {
			// Closes the other connections, and refuses new ones until this one is closed
			statement.execute("SET EXCLUSIVE 2");
			assertThatNoException().isThrownBy(() -> send(this.topic, 0, "ann"));
			// Any other failure gets three attempts
			soon().until(() -> attempts.contains(4));
			return null;
		});
		soon().until(() -> this.shop.points() == 1);
	}

	@Test
	void recordThatWouldCommitAfterTheCompletionRecordIsRefusedAndItsCauseWaits() throws Exception {
		EmbeddedKafkaCondition.getBroker().addTopics(this.topic);
		ApplicationContext instance = this.shop.startWithDefaults(".*[.]KafkaAutoConfiguration",
				List.of(Forwarder.class, Forwards.class, KafkaTransactions.class, KafkaRetryTests.Processor.class,
						KafkaRetryTests.Dead.class),
				"topic=" + this.topic, "spring.kafka.bootstrap-servers=" + this.brokers,
				"spring.kafka.consumer.auto-offset-reset=earliest",
				"spring.kafka.producer.transaction-id-prefix=" + UUID.randomUUID());
		Forwards forwards = instance.getBean(Forwards.class);
		forwards.atMostOnce();
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(forwards::withoutListener)
			.withMessageContaining("kafka.executeInTransaction((operations) -> operations.send(...))");

		send(this.topic, 0, "first");
		soon().until(() -> instance.getBean(Forwarder.class).deliveries.get() > 3);
		assertThat(instance.getBean(LockRuns.class).findLast("listener").map(LockRun::outcome))
			.isNotEqualTo(Optional.of(LockRun.Outcome.COMMITTED));
		assertThat(reports(instance)).filteredOn((report) -> report.contains("late-kafka-commit"))
			.satisfiesExactly((report) -> assertThat(report).contains("Forwards#withoutListener"),
					(report) -> assertThat(report).contains("Forwards#inListenersTransaction"));
	}

	private static List<String> reports(ApplicationContext instance) {
		return LockMistakes.of(instance).listWithSuspected().stream().map(Object::toString).toList();
	}

	@ParameterizedTest
	@ValueSource(classes = { KafkaErrorHandlerRecipe.class, KafkaTransactions.class })
	void examplesOfTheGuideRunWithoutAReport(Class<?> addition) throws Exception {
		Examples.requireIn(KafkaRecipeTests.class, "guide/events.md", "Kafka");
		ApplicationContext instance = this.shop.startWithDefaults(".*[.]KafkaAutoConfiguration",
				List.of(Rewards.class, addition), "spring.kafka.bootstrap-servers=" + this.brokers,
				"spring.kafka.consumer.auto-offset-reset=earliest", (addition == KafkaTransactions.class)
						? "spring.kafka.producer.transaction-id-prefix=" + UUID.randomUUID() : "");
		send(TOPIC, 0, "ann");
		long duplicate = send(TOPIC, 0, "ann");
		soon().until(() -> acknowledged(0, duplicate));
		assertThat(this.shop.points()).isOne();
		assertThat(reports(instance)).isEmpty();
	}

	private ApplicationContext start(String backend, boolean transactional, Class<?>... types) {
		List<Class<?>> beans = new ArrayList<>(List.of(types));
		List<String> properties = new ArrayList<>(List.of("lock.correctness.backend=" + backend, "topic=" + this.topic,
				"spring.kafka.bootstrap-servers=" + this.brokers, "spring.kafka.consumer.auto-offset-reset=earliest",
				"spring.kafka.consumer.heartbeat-interval=200ms", "spring.kafka.consumer.fetch-max-wait=50ms"));
		properties.addAll(this.extraProperties);
		if (transactional) {
			beans.add(KafkaTransactions.class);
			properties.add("spring.kafka.producer.transaction-id-prefix=" + UUID.randomUUID());
		}
		return this.shop.start(".*[.]KafkaAutoConfiguration", beans, properties.toArray(String[]::new));
	}

	private ApplicationContext startOnOwnTopic(boolean transactional, Class<?>... types) {
		EmbeddedKafkaCondition.getBroker().addTopics(this.topic);
		return start("jdbc", transactional, types);
	}

	private static ConditionFactory soon() {
		return await().atMost(60, TimeUnit.SECONDS);
	}

	private static boolean hasOnePartition(ApplicationContext instance) {
		return instance.getBean(KafkaListenerEndpointRegistry.class)
			.getListenerContainers()
			.stream()
			.allMatch((container) -> container.getAssignedPartitions().size() == 1);
	}

	/** Return the offset of the record. */
	private long send(String name, int partition, String value) throws Exception {
		try (KafkaProducer<String, String> producer = new KafkaProducer<>(Map.of("bootstrap.servers", this.brokers),
				new StringSerializer(), new StringSerializer())) {
			return producer.send(new ProducerRecord<>(name, partition, "17", value)).get().offset();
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

	static class Work {

		private final List<String> attempts = new CopyOnWriteArrayList<>();

		private final List<String> done = new CopyOnWriteArrayList<>();

		private final LockTemplate locks;

		Work(LockTemplate locks) {
			this.locks = locks;
		}

		void on(String value) {
			this.attempts.add(value);
			this.locks.execute(LockRequest.of("work"), (lease) -> {
				if (value.equals("poison")) {
					throw new IllegalStateException("The record is invalid");
				}
				return this.done.add(value);
			});
		}

		int attemptsOf(String value) {
			return Collections.frequency(this.attempts, value);
		}

	}

	record Records(Work work) {

		@KafkaListener(topics = "${topic}", groupId = "${topic}")
		void on(String value) {
			this.work.on(value);
		}

	}

	record Batches(Work work) {

		@KafkaListener(topics = "${topic}", groupId = "${topic}", batch = "true")
		void on(List<String> values) {
			values.forEach(this.work::on);
		}

	}

	static class OwnHandler extends DefaultErrorHandler {

		OwnHandler() {
			super(new FixedBackOff(0, 1));
		}

	}

	static class Payments {

		private final JdbcTemplate jdbc;

		Payments(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		@KafkaListener(topics = "${topic}", groupId = "${topic}")
		@DistributedLock(key = "payment", mode = LockMode.CORRECTNESS, once = "forever")
		public void on(String customer) {
			this.jdbc.update("UPDATE customer SET points = points + 1 WHERE id = ?", customer);
		}

	}

	static class OwnProcessor extends DefaultAfterRollbackProcessor<Object, Object> {

		OwnProcessor() {
			super(new FixedBackOff(0, 1));
		}

	}

	static class Forwarder {

		private final Forwards forwards;

		private final AtomicInteger deliveries = new AtomicInteger();

		Forwarder(Forwards forwards) {
			this.forwards = forwards;
		}

		@KafkaListener(topics = "${topic}", groupId = "${topic}")
		void on(String value) {
			this.forwards.inOwnTransaction();
			this.forwards.withoutOnce();
			this.deliveries.incrementAndGet();
			this.forwards.inListenersTransaction();
		}

	}

	static class Forwards {

		private final KafkaTemplate<String, String> kafka;

		Forwards(KafkaTemplate<String, String> kafka) {
			this.kafka = kafka;
		}

		@DistributedLock(key = "own", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		public void inOwnTransaction() {
			this.kafka.executeInTransaction((operations) -> operations.send("forwarded", "text")).join();
		}

		@DistributedLock("plain")
		public void withoutOnce() {
			this.kafka.send("forwarded", "text").join();
		}

		@DistributedLock(key = "at-most", mode = LockMode.CORRECTNESS, once = "forever", repeatFailed = false)
		@Transactional
		public void atMostOnce() {
			this.kafka.send("forwarded", "text").join();
		}

		@DistributedLock(key = "listener", mode = LockMode.CORRECTNESS, once = "forever")
		public void inListenersTransaction() {
			this.kafka.send("forwarded", "text").join();
		}

		@DistributedLock(key = "job", mode = LockMode.CORRECTNESS, once = "forever")
		public void withoutListener() {
			this.kafka.send("forwarded", "text").join();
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
	static class KafkaTransactions {

		@Bean
		@Primary
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

}
