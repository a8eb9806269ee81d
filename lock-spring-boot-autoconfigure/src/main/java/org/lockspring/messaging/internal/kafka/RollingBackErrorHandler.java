package org.lockspring.messaging.internal.kafka;

import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;

import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.util.ReflectionUtils;

/**
 * Leads the exceptions of locks past a handler that runs in the container's transaction.
 * That rolls back, and the {@link LockRollbackProcessor} decides.
 */
final class RollingBackErrorHandler extends ForwardingErrorHandler {

	private final KafkaDeliveries<?, ?> deliveries;

	RollingBackErrorHandler(CommonErrorHandler ordinary, KafkaDeliveries<?, ?> deliveries) {
		super(ordinary);
		this.deliveries = deliveries;
	}

	@Override
	public void handleRemaining(Exception failure, List<ConsumerRecord<?, ?>> records, Consumer<?, ?> consumer,
			MessageListenerContainer container) {
		rollBackIfSettled(failure, consumer);
		this.ordinary.handleRemaining(failure, records, consumer, container);
	}

	@Override
	public void handleBatch(Exception failure, ConsumerRecords<?, ?> batch, Consumer<?, ?> consumer,
			MessageListenerContainer container, Runnable listener) {
		rollBackIfSettled(failure, consumer);
		AtomicReference<@Nullable RuntimeException> withheld = new AtomicReference<>();
		this.ordinary.handleBatch(failure, batch, consumer, container, () -> {
			try {
				listener.run();
			}
			catch (RuntimeException ex) {
				if (!this.deliveries.guard(consumer).settles(ex)) {
					throw ex;
				}
				withheld.set(ex);
			}
		});
		RuntimeException ofReplay = withheld.get();
		if (ofReplay != null) {
			throw ofReplay;
		}
	}

	private void rollBackIfSettled(Exception failure, Consumer<?, ?> consumer) {
		if (this.deliveries.guard(consumer).settles(failure)) {
			ReflectionUtils.rethrowRuntimeException(failure);
		}
	}

}
