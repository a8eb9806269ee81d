package org.lockspring.internal.kafka;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.delivery.ListenerGuard;
import org.lockspring.internal.delivery.Verdict;

import org.springframework.core.log.LogAccessor;
import org.springframework.kafka.listener.ConsumerRecordRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.FailedRecordProcessor;
import org.springframework.kafka.listener.KafkaBackoffException;
import org.springframework.kafka.listener.SeekUtils;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Carries out the verdict on a single record. By default, Spring Kafka drops a record
 * after ten attempts without a pause, which a busy lock outlasts.
 */
final class RefusedRecords implements ConsumerRecordRecoverer {

	/** Applications know its messages under this name. */
	static final LogAccessor logger = new LogAccessor(DefaultErrorHandler.class);

	private final ListenerGuard guard;

	RefusedRecords(ListenerGuard guard) {
		this.guard = guard;
	}

	/** Receive the outcomes of locks at once, and other failures after their retries. */
	void skipRetriesIn(FailedRecordProcessor processor) {
		processor.setBackOffFunction(
				(record, failure) -> this.guard.claims(failure) ? new FixedBackOff(0, 0) : SeekUtils.DEFAULT_BACK_OFF);
	}

	@Override
	public void accept(ConsumerRecord<?, ?> record, @Nullable Exception failure) {
		Verdict verdict = (failure != null) ? this.guard.judge(failure, 1, false) : Verdict.FAIL;
		if (failure != null && verdict == Verdict.REPEAT) {
			this.guard.pause(failure, false);
			// Spring Kafka logs any other exception as an error
			throw new KafkaBackoffException("A lock has refused the record", KafkaDeliveries.partition(record), "", 0);
		}
		if (verdict != Verdict.ACKNOWLEDGE) {
			logger.getLog()
				.error("Backoff exhausted for " + KafkaUtils.format(record),
						(verdict == Verdict.FAIL) ? failure : null);
		}
	}

}
