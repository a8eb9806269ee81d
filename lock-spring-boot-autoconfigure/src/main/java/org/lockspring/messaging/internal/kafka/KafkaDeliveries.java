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

	private final ListenerGuard guard;

	private final List<Class<?>> acknowledgers;

	private final boolean ownHandling;

	/** The only record that the listener gets of the batch that a thread replays. */
	@SuppressWarnings("ThreadLocalUsage") // it belongs to one container
	private final ThreadLocal<ConsumerRecord<?, ?>> selected = new ThreadLocal<>();

	/** The last offset of each partition that needs a transaction of its own. */
	private final Map<TopicPartition, Long> singles = new ConcurrentHashMap<>();

	KafkaDeliveries(ListenerGuard guard, ContainerProperties.AckMode mode, boolean ownHandling) {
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

	/**
	 * Call the listener with one record of the batch that an error handler can replay.
	 */
	void replay(ConsumerRecord<?, ?> record, Runnable listener) {
		if (!this.acknowledgers.isEmpty()) {
			this.guard.suspect(Risk.UNPROTECTED_LISTENER,
					"its batch has failed with a lock's exception, and is replayed record by record. "
							+ "Spring Kafka ignores a nack during a replay, so that record would be lost",
					"If the listener calls nack, wrap the exceptions of locks in a BatchListenerFailedException");
		}
		this.selected.set(record);
		try {
			listener.run();
		}
		finally {
			this.selected.remove();
		}
	}

	/** Cut the next batches short, until each of these records has arrived alone. */
	void pollSingly(List<ConsumerRecord<K, V>> records) {
		records.forEach((record) -> this.singles.merge(partition(record), record.offset(), Math::max));
	}

	private @Nullable ConsumerRecords<K, V> narrow(ConsumerRecords<K, V> batch, Consumer<K, V> consumer) {
		ConsumerRecord<?, ?> only = this.selected.get();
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

	private void failed(Exception failure) {
		this.guard.end(failure);
		if (this.ownHandling) {
			this.guard.passOn(failure);
		}
	}

	private final class Records implements RecordInterceptor<K, V> {

		@Override
		public ConsumerRecord<K, V> intercept(ConsumerRecord<K, V> record, Consumer<K, V> consumer) {
			KafkaDeliveries.this.guard.begin(KafkaDeliveries.this.acknowledgers);
			return record;
		}

		@Override
		public void success(ConsumerRecord<K, V> record, Consumer<K, V> consumer) {
			KafkaDeliveries.this.guard.end();
		}

		@Override
		public void failure(ConsumerRecord<K, V> record, Exception failure, Consumer<K, V> consumer) {
			failed(failure);
		}

		@Override
		public void clearThreadState(Consumer<?, ?> consumer) {
			Delivery.unbind();
		}

	}

	private final class Batches implements BatchInterceptor<K, V> {

		@Override
		public @Nullable ConsumerRecords<K, V> intercept(ConsumerRecords<K, V> batch, Consumer<K, V> consumer) {
			KafkaDeliveries.this.guard.begin(KafkaDeliveries.this.acknowledgers);
			return narrow(batch, consumer);
		}

		@Override
		public void success(ConsumerRecords<K, V> batch, Consumer<K, V> consumer) {
			KafkaDeliveries.this.guard.end();
		}

		@Override
		public void failure(ConsumerRecords<K, V> batch, Exception failure, Consumer<K, V> consumer) {
			failed(failure);
		}

		@Override
		public void clearThreadState(Consumer<?, ?> consumer) {
			Delivery.unbind();
		}

	}

}
