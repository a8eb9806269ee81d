package org.lockspring.messaging.internal.kafka;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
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
import org.springframework.util.backoff.FixedBackOff;

/**
 * Carries out the verdict on the outcome of a lock. Every other failure goes to the
 * unchanged handler that the container would have without the library.
 */
final class LockErrorHandler extends ForwardingErrorHandler {

	private final KafkaDeliveries<?, ?> deliveries;

	private final DefaultErrorHandler acknowledging = new DefaultErrorHandler((record, failure) -> {
	}, new FixedBackOff(0, 0));

	private final DefaultErrorHandler repeating = new DefaultErrorHandler((record, failure) -> {
		// Spring Kafka logs any other exception as an error
		throw new KafkaBackoffException(
				"The listener could not acquire or keep its lock, so the record will be delivered again",
				KafkaDeliveries.partition(record), "", 0);
	}, new FixedBackOff(0, 0));

	LockErrorHandler(CommonErrorHandler ordinary, KafkaDeliveries<?, ?> deliveries, ContainerProperties properties) {
		super(ordinary);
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
	public boolean handleOne(Exception failure, ConsumerRecord<?, ?> record, Consumer<?, ?> consumer,
			MessageListenerContainer container) {
		Verdict verdict = judge(failure, 1, consumer).verdict();
		return (verdict == Verdict.FAIL) ? this.ordinary.handleOne(failure, record, consumer, container)
				: verdict == Verdict.ACKNOWLEDGE;
	}

	@Override
	public void handleBatch(Exception failure, ConsumerRecords<?, ?> batch, Consumer<?, ?> consumer,
			MessageListenerContainer container, Runnable listener) {
		handle(failure, batch, consumer, container, listener,
				(replay) -> this.ordinary.handleBatch(failure, batch, consumer, container, replay));
	}

	@Override
	public <K, V> ConsumerRecords<K, V> handleBatchAndReturnRemaining(Exception failure, ConsumerRecords<?, ?> batch,
			Consumer<?, ?> consumer, MessageListenerContainer container, Runnable listener) {
		AtomicReference<ConsumerRecords<K, V>> remaining = new AtomicReference<>(ConsumerRecords.empty());
		handle(failure, batch, consumer, container, listener, (replay) -> remaining
			.set(this.ordinary.handleBatchAndReturnRemaining(failure, batch, consumer, container, replay)));
		return Objects.requireNonNull(remaining.get());
	}

	private void handle(Exception failure, ConsumerRecords<?, ?> batch, Consumer<?, ?> consumer,
			MessageListenerContainer container, Runnable listener, OrdinaryPath path) {
		Judged last = judge(failure, batch.count(), consumer);
		if (last.verdict() == Verdict.FAIL) {
			last = retry(path, batch, consumer, listener);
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
	private @Nullable Judged retry(OrdinaryPath path, ConsumerRecords<?, ?> batch, Consumer<?, ?> consumer,
			Runnable listener) {
		AtomicReference<@Nullable Judged> outcome = new AtomicReference<>();
		path.take(() -> {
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

	private interface OrdinaryPath {

		void take(Runnable replay);

	}

	private record Judged(Exception failure, Verdict verdict) {
	}

}
