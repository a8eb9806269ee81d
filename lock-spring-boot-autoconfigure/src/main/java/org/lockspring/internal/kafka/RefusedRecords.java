package org.lockspring.internal.kafka;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import org.apache.commons.logging.LogFactory;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockException;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.FencingTokenRegressionException;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.beans.BeansException;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.kafka.KafkaException;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.ConsumerRecordRecoverer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.ListenerUtils;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.SeekUtils;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.kafka.support.TopicPartitionOffset;

/**
 * By default, Spring Kafka drops a record after ten attempts without a pause, which a
 * busy lock outlasts. This recoverer fails instead, so that the attempts start over.
 */
public final class RefusedRecords implements ConsumerRecordRecoverer {

	private static final long PAUSE_MILLIS = 1000;

	/** Causes may form a cycle. */
	private static final int MAX_CAUSES = 100;

	private final MessageListenerContainer container;

	private RefusedRecords(MessageListenerContainer container) {
		this.container = container;
	}

	/**
	 * Protect a container before its start, unless the application handles its errors.
	 */
	@SuppressWarnings({ "deprecation", "removal" }) // a container still uses both
													// managers
	public static <K, V> void keepIn(AbstractMessageListenerContainer<K, V> container, Reporter reporter) {
		if (container.getCommonErrorHandler() != null) {
			return;
		}
		ContainerProperties properties = container.getContainerProperties();
		if (properties.getKafkaAwareTransactionManager() == null && properties.getTransactionManager() == null) {
			container.setCommonErrorHandler(new DefaultErrorHandler(new RefusedRecords(container)));
		}
		else if (container
			.getAfterRollbackProcessor() instanceof DefaultAfterRollbackProcessor<? super K, ? super V> former
				&& isDefault(former, reporter)) {
			container.setAfterRollbackProcessor(new AfterRollback<>(former, new RefusedRecords(container)));
		}
	}

	/** A container always has a processor, and no method tells who has created it. */
	private static boolean isDefault(DefaultAfterRollbackProcessor<?, ?> processor, Reporter reporter) {
		try {
			return processor.getClass() == DefaultAfterRollbackProcessor.class
					&& SeekUtils.DEFAULT_BACK_OFF.equals(field(processor, "backOff"))
					&& field(processor, "failureTracker.recoverer")
						.getClass() == field(new DefaultAfterRollbackProcessor<>(), "failureTracker.recoverer")
							.getClass();
		}
		catch (BeansException ex) {
			reporter.suspect(Risk.UNSUPPORTED_VERSION, "spring-kafka",
					"the after-rollback processor of this version cannot be examined, and the default one drops a "
							+ "record whose lock is busy",
					"If a listener uses locks, declare a DefaultAfterRollbackProcessor bean with a back-off");
			return false;
		}
	}

	private static Object field(Object processor, String path) {
		return Objects.requireNonNull(new DirectFieldAccessor(processor).getPropertyValue(path));
	}

	@Override
	public void accept(ConsumerRecord<?, ?> record, @Nullable Exception failure) {
		if (!isRefusal(failure)) {
			LogFactory.getLog(DefaultErrorHandler.class)
				.error("Backoff exhausted for " + KafkaUtils.format(record), failure);
			return;
		}
		try {
			ListenerUtils.stoppableSleep(this.container, PAUSE_MILLIS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		throw new KafkaException("A lock is busy or unavailable, so the record is delivered again", failure);
	}

	/** The outermost failure of a lock decides: a sender's stale token stays stale. */
	private static boolean isRefusal(@Nullable Throwable failure) {
		return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
			.limit(MAX_CAUSES)
			.filter((cause) -> cause instanceof LockException || cause instanceof FencingTokenRegressionException)
			.limit(1)
			.anyMatch((cause) -> cause instanceof LockNotAcquiredException || cause instanceof LockUnavailableException
					|| cause instanceof FencingTokenRegressionException);
	}

	/** Leaves other failures to the former processor, which may have further settings. */
	private static final class AfterRollback<K, V> extends DefaultAfterRollbackProcessor<K, V> {

		private final DefaultAfterRollbackProcessor<K, V> former;

		AfterRollback(DefaultAfterRollbackProcessor<K, V> former, RefusedRecords recoverer) {
			super(recoverer);
			this.former = former;
		}

		@Override
		public void process(List<ConsumerRecord<K, V>> records, Consumer<K, V> consumer,
				@Nullable MessageListenerContainer container, Exception failure, boolean recoverable,
				ContainerProperties.EOSMode mode) {
			if (isRefusal(failure)) {
				super.process(records, consumer, container, failure, recoverable, mode);
			}
			else {
				this.former.process(records, consumer, container, failure, recoverable, mode);
			}
		}

		@Override
		public int deliveryAttempt(TopicPartitionOffset offset) {
			return this.former.deliveryAttempt(offset);
		}

		@Override
		public void clearThreadState() {
			super.clearThreadState();
			this.former.clearThreadState();
		}

	}

}
