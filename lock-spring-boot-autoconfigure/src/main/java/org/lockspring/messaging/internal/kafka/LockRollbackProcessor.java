package org.lockspring.messaging.internal.kafka;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.lockspring.messaging.internal.ListenerGuard;
import org.lockspring.messaging.internal.Verdict;

import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.SeekUtils;
import org.springframework.kafka.support.TopicPartitionOffset;

/**
 * Carries out the verdict after a container's transaction has rolled back. Other failures
 * go to the former processor, which may have further settings.
 */
final class LockRollbackProcessor<K, V> extends DefaultAfterRollbackProcessor<K, V> {

	private final DefaultAfterRollbackProcessor<K, V> former;

	private final KafkaDeliveries<K, V> deliveries;

	private final boolean splittable;

	/**
	 * Create a processor.
	 * @param splittable whether interceptors run before the transaction. Otherwise, it
	 * would commit the offsets of the records that they have left out
	 */
	LockRollbackProcessor(DefaultAfterRollbackProcessor<K, V> former, KafkaDeliveries<K, V> deliveries,
			boolean splittable) {
		this.former = former;
		this.deliveries = deliveries;
		this.splittable = splittable;
	}

	@Override
	public void process(List<ConsumerRecord<K, V>> records, Consumer<K, V> consumer,
			@Nullable MessageListenerContainer container, Exception failure, boolean recoverable,
			ContainerProperties.EOSMode mode) {
		if (!settle(records, 1, consumer, failure)) {
			this.former.process(records, consumer, container, failure, recoverable, mode);
		}
	}

	@Override
	public void processBatch(ConsumerRecords<K, V> batch, List<ConsumerRecord<K, V>> records, Consumer<K, V> consumer,
			@Nullable MessageListenerContainer container, Exception failure, boolean recoverable,
			ContainerProperties.EOSMode mode) {
		if (!settle(records, records.size(), consumer, failure)) {
			this.former.processBatch(batch, records, consumer, container, failure, recoverable, mode);
		}
	}

	/**
	 * Return whether the failure is dealt with.
	 * @param delivered how many of the records the listener has received
	 */
	private boolean settle(List<ConsumerRecord<K, V>> records, int delivered, Consumer<K, V> consumer,
			Exception failure) {
		ListenerGuard guard = this.deliveries.guard(consumer);
		Verdict verdict = guard.judge(failure, delivered, delivered > 1 && !this.splittable);
		if (verdict == Verdict.FAIL) {
			if (guard.isFromLock(failure)) {
				// By default, a batch is retried without a limit
				guard.pause(failure, false);
			}
			return false;
		}
		int ended = (verdict == Verdict.ACKNOWLEDGE) ? delivered : 0;
		SeekUtils.doSeeksToBegin(new ArrayList<>(records.subList(ended, records.size())), consumer, this.logger);
		if (verdict == Verdict.SPLIT) {
			guard.pauseBeforeSplit(failure);
			this.deliveries.pollSingly(records);
		}
		else if (verdict == Verdict.REPEAT) {
			guard.pause(failure, false);
		}
		else {
			Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
			for (ConsumerRecord<K, V> record : records.subList(0, ended)) {
				offsets.put(KafkaDeliveries.partition(record), new OffsetAndMetadata(record.offset() + 1));
			}
			consumer.commitSync(offsets);
		}
		return true;
	}

	@Override
	public boolean isProcessInTransaction() {
		return this.former.isProcessInTransaction();
	}

	@Override
	public int deliveryAttempt(TopicPartitionOffset offset) {
		return this.former.deliveryAttempt(offset);
	}

	@Override
	public void clearThreadState() {
		this.former.clearThreadState();
	}

}
