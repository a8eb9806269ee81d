package org.lockspring.internal.kafka;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.delivery.ListenerGuard;
import org.lockspring.internal.delivery.Verdict;

import org.springframework.kafka.KafkaException;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.ErrorHandlingUtils;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.SeekUtils;
import org.springframework.kafka.support.KafkaUtils;

/** Spring Kafka's default error handler, except for the outcomes of locks. */
final class LockErrorHandler extends DefaultErrorHandler {

	private final ListenerGuard guard;

	private final KafkaDeliveries<?, ?> deliveries;

	LockErrorHandler(ListenerGuard guard, KafkaDeliveries<?, ?> deliveries, RefusedRecords recoverer) {
		super(recoverer);
		this.guard = guard;
		this.deliveries = deliveries;
		recoverer.skipRetriesIn(this);
		// Nobody else acknowledges a duplicate under MANUAL_IMMEDIATE
		setCommitRecovered(true);
	}

	@Override
	public void handleBatch(Exception failure, ConsumerRecords<?, ?> batch, Consumer<?, ?> consumer,
			MessageListenerContainer container, Runnable listener) {
		Exception outcome = (this.guard.claims(failure) && !namesRecord(failure)) ? failure
				: retry(failure, batch, consumer, container, listener);
		if (outcome == null) {
			return;
		}
		if (namesRecord(outcome)) {
			super.handleBatch(outcome, batch, consumer, container, listener);
			return;
		}
		Verdict verdict = this.guard.judge(outcome, batch.count(), false);
		if (verdict == Verdict.SPLIT) {
			split(batch, consumer, container, listener);
		}
		else if (verdict == Verdict.REPEAT) {
			this.guard.pause(outcome, false);
			List<ConsumerRecord<?, ?>> records = new ArrayList<>();
			batch.forEach(records::add);
			SeekUtils.seekOrRecover(outcome, records, consumer, container, false, (record, ex) -> false, this.logger,
					getLogLevel());
		}
		else if (verdict == Verdict.DISCARD) {
			this.logger.error("Records discarded: " + ErrorHandlingUtils.recordsToString(batch));
		}
	}

	/**
	 * Take the ordinary path, which replays the batch and finally drops it.
	 * @return the outcome of a lock that has ended the replays; {@code null} if none has
	 */
	private @Nullable Exception retry(Exception failure, ConsumerRecords<?, ?> batch, Consumer<?, ?> consumer,
			MessageListenerContainer container, Runnable listener) {
		AtomicReference<@Nullable Exception> outcome = new AtomicReference<>();
		super.handleBatch(failure, batch, consumer, container, () -> {
			try {
				listener.run();
			}
			catch (RuntimeException ex) {
				if (!this.guard.claims(ex)) {
					throw ex;
				}
				outcome.set(ex);
			}
		});
		return outcome.get();
	}

	private void split(ConsumerRecords<?, ?> batch, Consumer<?, ?> consumer, MessageListenerContainer container,
			Runnable listener) {
		for (ConsumerRecord<?, ?> record : batch) {
			try {
				this.deliveries.replay(record, listener);
			}
			catch (RuntimeException ex) {
				Verdict verdict = this.guard.judge(ex, 1, false);
				if (verdict == Verdict.DISCARD) {
					this.logger.error("Records discarded: " + KafkaUtils.format(record));
				}
				else if (verdict != Verdict.ACKNOWLEDGE) {
					// This commits the earlier records, and polls the others again
					super.handleBatch(new BatchListenerFailedException("A record has failed", ex, record), batch,
							consumer, container, listener);
				}
			}
		}
	}

	private static boolean namesRecord(Exception failure) {
		return failure instanceof KafkaException wrapped && wrapped.contains(BatchListenerFailedException.class);
	}

}
