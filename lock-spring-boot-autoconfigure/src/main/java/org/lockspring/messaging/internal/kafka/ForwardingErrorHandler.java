package org.lockspring.messaging.internal.kafka;

import java.util.Collection;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.lockspring.internal.PrivateMember;

import org.springframework.core.log.LogAccessor;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.TopicPartitionOffset;

/** Leaves everything that a subclass does not handle to the handler that it replaces. */
abstract class ForwardingErrorHandler implements CommonErrorHandler {

	final CommonErrorHandler ordinary;

	ForwardingErrorHandler(CommonErrorHandler ordinary) {
		this.ordinary = ordinary;
	}

	@Override
	public boolean handleOne(Exception failure, ConsumerRecord<?, ?> record, Consumer<?, ?> consumer,
			MessageListenerContainer container) {
		return this.ordinary.handleOne(failure, record, consumer, container);
	}

	@Override
	public <K, V> ConsumerRecords<K, V> handleBatchAndReturnRemaining(Exception failure, ConsumerRecords<?, ?> batch,
			Consumer<?, ?> consumer, MessageListenerContainer container, Runnable listener) {
		return this.ordinary.handleBatchAndReturnRemaining(failure, batch, consumer, container, listener);
	}

	@Override
	public void handleOtherException(Exception failure, Consumer<?, ?> consumer, MessageListenerContainer container,
			boolean batchListener) {
		this.ordinary.handleOtherException(failure, consumer, container, batchListener);
	}

	@Override
	public boolean seeksAfterHandling() {
		return this.ordinary.seeksAfterHandling();
	}

	@Override
	public boolean isAckAfterHandle() {
		return this.ordinary.isAckAfterHandle();
	}

	@Override
	public void setAckAfterHandle(boolean ack) {
		this.ordinary.setAckAfterHandle(ack);
	}

	@Override
	public boolean deliveryAttemptHeader() {
		return this.ordinary.deliveryAttemptHeader();
	}

	@Override
	public int deliveryAttempt(TopicPartitionOffset offset) {
		return this.ordinary.deliveryAttempt(offset);
	}

	@Override
	public void onPartitionsAssigned(Consumer<?, ?> consumer, Collection<TopicPartition> partitions,
			Runnable publishPause) {
		this.ordinary.onPartitionsAssigned(consumer, partitions, publishPause);
	}

	@Override
	public void clearThreadState() {
		this.ordinary.clearThreadState();
	}

	/**
	 * Overrides a method of Spring Kafka 4.2, which is newer than the one we build with.
	 */
	public void clearThreadStateFor(Collection<TopicPartition> partitions) {
		var unused = PrivateMember.KAFKA_CLEAR_PARTITIONS.get(this.ordinary, partitions);
	}

	@Override
	public LogAccessor logger() {
		return this.ordinary.logger();
	}

}
