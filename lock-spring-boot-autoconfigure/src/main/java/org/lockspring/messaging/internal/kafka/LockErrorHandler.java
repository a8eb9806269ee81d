package org.lockspring.messaging.internal.kafka;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.lockspring.messaging.internal.ListenerGuard;
import org.lockspring.messaging.internal.Verdict;

import org.springframework.kafka.KafkaException;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.KafkaBackoffException;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.TopicPartitionOffset;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Carries out the verdict on the outcome of a lock. Every other failure goes to an
 * unchanged default handler, which drops a record after ten attempts without a pause.
 */
final class LockErrorHandler implements CommonErrorHandler {

	private final KafkaDeliveries<?, ?> deliveries;

	private final DefaultErrorHandler ordinary = new DefaultErrorHandler();

	private final DefaultErrorHandler acknowledging = new DefaultErrorHandler((record, failure) -> {
	}, new FixedBackOff(0, 0));

	private final DefaultErrorHandler repeating = new DefaultErrorHandler((record, failure) -> {
		// Spring Kafka logs any other exception as an error
		throw new KafkaBackoffException(
				"The listener could not acquire or keep its lock, so the record will be delivered again",
				KafkaDeliveries.partition(record), "", 0);
	}, new FixedBackOff(0, 0));

	LockErrorHandler(KafkaDeliveries<?, ?> deliveries, ContainerProperties properties) {
		this.deliveries = deliveries;
		// For MANUAL_IMMEDIATE. With asyncAcks, the container commits in order
		this.acknowledging.setCommitRecovered(!properties.isAsyncAcks());
	}

	@Override
	public void handleRemaining(Exception failure, List<ConsumerRecord<?, ?>> records, Consumer<?, ?> consumer,
			MessageListenerContainer container) {
		handler(judge(failure, 1, consumer).verdict()).handleRemaining(failure, records, consumer, container);
	}

	@Override
	public void handleBatch(Exception failure, ConsumerRecords<?, ?> batch, Consumer<?, ?> consumer,
			MessageListenerContainer container, Runnable listener) {
		Judged last = judge(failure, batch.count(), consumer);
		if (last.verdict() == Verdict.FAIL) {
			last = retry(failure, batch, consumer, container, listener);
		}
		if (last == null) {
			return;
		}
		if (namesRecord(last.failure())) {
			handler(last.verdict()).handleBatch(last.failure(), batch, consumer, container, listener);
		}
		else if (last.verdict() == Verdict.SPLIT) {
			split(batch, consumer, container, listener);
		}
		else if (last.verdict() == Verdict.REPEAT) {
			this.repeating.handleBatch(at(batch.iterator().next(), last.failure()), batch, consumer, container,
					listener);
		}
	}

	/**
	 * Take the ordinary path, which replays the batch and finally drops it.
	 * @return the outcome of a lock that has ended the replays; {@code null} if none has
	 */
	private @Nullable Judged retry(Exception failure, ConsumerRecords<?, ?> batch, Consumer<?, ?> consumer,
			MessageListenerContainer container, Runnable listener) {
		AtomicReference<@Nullable Judged> outcome = new AtomicReference<>();
		this.ordinary.handleBatch(failure, batch, consumer, container, () -> {
			try {
				listener.run();
			}
			catch (RuntimeException ex) {
				Judged replay = judge(ex, batch.count(), consumer);
				if (replay.verdict() == Verdict.FAIL) {
					throw ex;
				}
				outcome.set(replay);
			}
		});
		return outcome.get();
	}

	private void split(ConsumerRecords<?, ?> batch, Consumer<?, ?> consumer, MessageListenerContainer container,
			Runnable listener) {
		for (ConsumerRecord<?, ?> record : batch) {
			try {
				this.deliveries.replay(record, consumer, listener);
			}
			catch (RuntimeException ex) {
				Verdict verdict = judge(ex, 1, consumer).verdict();
				if (verdict != Verdict.ACKNOWLEDGE) {
					handler(verdict).handleBatch(at(record, ex), batch, consumer, container, listener);
				}
			}
		}
	}

	/** Decide about a failure, and wait if another delivery follows it. */
	private Judged judge(Exception failure, int records, Consumer<?, ?> consumer) {
		ListenerGuard guard = this.deliveries.guard(consumer);
		Verdict verdict = guard.judge(failure, namesRecord(failure) ? 1 : records, false);
		if (verdict == Verdict.SPLIT) {
			guard.pauseBeforeSplit(failure);
		}
		else if (verdict != Verdict.ACKNOWLEDGE && guard.claims(failure)) {
			guard.pause(failure, false);
		}
		return new Judged(failure, verdict);
	}

	private CommonErrorHandler handler(Verdict verdict) {
		return switch (verdict) {
			case ACKNOWLEDGE -> this.acknowledging;
			case REPEAT, SPLIT -> this.repeating;
			case FAIL -> this.ordinary;
		};
	}

	/** A handler then commits the earlier records, and polls the others again. */
	private static Exception at(ConsumerRecord<?, ?> record, Exception failure) {
		return new BatchListenerFailedException(
				"The listener has thrown an exception, so its batch is handled as failed from this record on", failure,
				record);
	}

	private static boolean namesRecord(Exception failure) {
		return failure instanceof KafkaException wrapped && wrapped.contains(BatchListenerFailedException.class);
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

	private record Judged(Exception failure, Verdict verdict) {
	}

}
