package org.lockspring.messaging.internal.kafka;

import java.util.Collection;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;

import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.TopicPartitionOffset;

/** Leaves everything except the failures of listeners to the handler that it replaces. */
abstract class ForwardingErrorHandler implements CommonErrorHandler {

	final CommonErrorHandler ordinary;

	ForwardingErrorHandler(CommonErrorHandler ordinary) {
		this.ordinary = ordinary;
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

}
