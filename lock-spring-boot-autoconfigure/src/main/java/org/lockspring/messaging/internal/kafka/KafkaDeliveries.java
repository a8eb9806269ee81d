package org.lockspring.messaging.internal.kafka;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.PrivateMember;
import org.lockspring.internal.report.Risk;
import org.lockspring.messaging.internal.ContainerGuard;
import org.lockspring.messaging.internal.Delivery;
import org.lockspring.messaging.internal.ListenerGuard;

import org.springframework.core.log.LogAccessor;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.BatchInterceptor;
import org.springframework.kafka.listener.CompositeBatchInterceptor;
import org.springframework.kafka.listener.CompositeRecordInterceptor;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.listener.SeekUtils;
import org.springframework.kafka.support.Acknowledgment;

/**
 * Tells the guard of a container about each call of its listener, and narrows a batch to
 * a single record. It follows the application's own interceptors.
 */
final class KafkaDeliveries<K, V> {

	private static final LogAccessor logger = new LogAccessor(KafkaDeliveries.class);

	private final ContainerGuard guard;

	private final List<Class<?>> acknowledgers;

	private final boolean ownHandling;

	/** The polls whose records are being delivered, by their consumers. */
	private final Map<Consumer<?, ?>, Poll> polls = new ConcurrentHashMap<>();

	/** The last offset of each partition that needs a transaction of its own. */
	private final Map<TopicPartition, Long> singles = new ConcurrentHashMap<>();

	KafkaDeliveries(ContainerGuard guard, ContainerProperties.AckMode mode, boolean ownHandling) {
		this.guard = guard;
		this.acknowledgers = (mode == ContainerProperties.AckMode.MANUAL
				|| mode == ContainerProperties.AckMode.MANUAL_IMMEDIATE) ? List.of(Acknowledgment.class) : List.of();
		this.ownHandling = ownHandling;
	}

	@SuppressWarnings("unchecked")
	void addTo(AbstractMessageListenerContainer<K, V> container) {
		Records records = new Records();
		Batches batches = new Batches();
		container.setRecordInterceptor(PrivateMember.KAFKA_RECORD_INTERCEPTOR.get(container)
			.<RecordInterceptor<K, V>>map(
					(own) -> new CompositeRecordInterceptor<>((RecordInterceptor<K, V>) own, records))
			.orElse(records));
		container.setBatchInterceptor(PrivateMember.KAFKA_BATCH_INTERCEPTOR.get(container)
			.<BatchInterceptor<K, V>>map(
					(own) -> new CompositeBatchInterceptor<>((BatchInterceptor<K, V>) own, batches))
			.orElse(batches));
	}

	/** Return the guard of the records that a consumer has polled last. */
	ListenerGuard guard(Consumer<?, ?> consumer) {
		return poll(consumer).guard;
	}

	private Poll poll(Consumer<?, ?> consumer) {
		return this.polls.computeIfAbsent(consumer, (absent) -> new Poll(this.guard.open(consumer)));
	}

	private void endPoll(Consumer<?, ?> consumer) {
		Delivery.unbind();
		Poll poll = this.polls.remove(consumer);
		if (poll != null) {
			poll.guard.close();
		}
	}

	/**
	 * Call the listener with one record of the batch that an error handler can replay.
	 */
	void replay(ConsumerRecord<?, ?> record, Consumer<?, ?> consumer, Runnable listener) {
		Poll poll = poll(consumer);
		if (!this.acknowledgers.isEmpty()) {
			poll.guard.warn(Risk.UNPROTECTED_LISTENER,
					"its batch has failed with a lock's exception, and is replayed record by record. "
							+ "Spring Kafka ignores a nack during a replay, so that record would be lost",
					"If the listener calls nack, wrap the exceptions of locks in a BatchListenerFailedException");
		}
		poll.selected = record;
		try {
			listener.run();
		}
		finally {
			poll.selected = null;
		}
	}

	/** Cut the next batches short, until each of these records has arrived alone. */
	void pollSingly(List<ConsumerRecord<K, V>> records) {
		records.forEach((record) -> this.singles.merge(partition(record), record.offset(), Math::max));
	}

	private @Nullable ConsumerRecords<K, V> narrow(ConsumerRecords<K, V> batch, Consumer<K, V> consumer) {
		ConsumerRecord<?, ?> only = poll(consumer).selected;
		if (only != null) {
			return batch.records(partition(only))
				.stream()
				.filter((record) -> record.offset() == only.offset())
				.findFirst()
				.map(this::alone)
				.orElse(null);
		}
		for (TopicPartition partition : batch.partitions()) {
			Long last = this.singles.get(partition);
			for (ConsumerRecord<K, V> record : batch.records(partition)) {
				if (last != null && record.offset() <= last) {
					List<ConsumerRecord<?, ?>> others = new ArrayList<>();
					batch.forEach(others::add);
					others.remove(record);
					SeekUtils.doSeeksToBegin(others, consumer, logger);
					return alone(record);
				}
			}
			this.singles.remove(partition);
		}
		return batch;
	}

	@SuppressWarnings("deprecation") // Kafka 3 has no other constructor
	private ConsumerRecords<K, V> alone(ConsumerRecord<K, V> record) {
		return new ConsumerRecords<>(Map.of(partition(record), List.of(record)));
	}

	static TopicPartition partition(ConsumerRecord<?, ?> record) {
		return new TopicPartition(record.topic(), record.partition());
	}

	private void failed(Exception failure, ListenerGuard guard) {
		guard.end(failure);
		if (this.ownHandling) {
			guard.passOn(failure);
		}
	}

	/** The delivery of the records of one poll, on the thread of their consumer. */
	private static final class Poll {

		private final ListenerGuard guard;

		/** The only record that the listener gets while the batch is replayed. */
		private @Nullable ConsumerRecord<?, ?> selected;

		Poll(ListenerGuard guard) {
			this.guard = guard;
		}

	}

	private final class Records implements RecordInterceptor<K, V> {

		@Override
		public ConsumerRecord<K, V> intercept(ConsumerRecord<K, V> record, Consumer<K, V> consumer) {
			guard(consumer).begin(KafkaDeliveries.this.acknowledgers);
			return record;
		}

		@Override
		public void success(ConsumerRecord<K, V> record, Consumer<K, V> consumer) {
			guard(consumer).end();
		}

		@Override
		public void failure(ConsumerRecord<K, V> record, Exception failure, Consumer<K, V> consumer) {
			failed(failure, guard(consumer));
		}

		@Override
		public void clearThreadState(Consumer<?, ?> consumer) {
			endPoll(consumer);
		}

	}

	private final class Batches implements BatchInterceptor<K, V> {

		@Override
		public @Nullable ConsumerRecords<K, V> intercept(ConsumerRecords<K, V> batch, Consumer<K, V> consumer) {
			guard(consumer).begin(KafkaDeliveries.this.acknowledgers);
			return narrow(batch, consumer);
		}

		@Override
		public void success(ConsumerRecords<K, V> batch, Consumer<K, V> consumer) {
			guard(consumer).end();
		}

		@Override
		public void failure(ConsumerRecords<K, V> batch, Exception failure, Consumer<K, V> consumer) {
			failed(failure, guard(consumer));
		}

		@Override
		public void clearThreadState(Consumer<?, ?> consumer) {
			endPoll(consumer);
		}

	}

}
