package org.lockspring.messaging.internal.kafka;

import java.util.NoSuchElementException;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.PrivateMember;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.messaging.internal.ContainerGuard;
import org.lockspring.messaging.internal.ListenerGuards;

import org.springframework.kafka.KafkaException;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.SeekUtils;

/** Replaces the default error handling of a container, and keeps the application's. */
public final class KafkaContainers {

	private KafkaContainers() {
	}

	/** Guard a container before its start. */
	@SuppressWarnings({ "deprecation", "removal" }) // it still uses both managers
	public static <K, V> void guard(AbstractMessageListenerContainer<K, V> container, ListenerGuards guards) {
		if (PrivateMember.KAFKA_RECORD_INTERCEPTOR.isMissing() || PrivateMember.KAFKA_BATCH_INTERCEPTOR.isMissing()) {
			return;
		}
		ContainerProperties properties = container.getContainerProperties();
		boolean transactional = properties.getKafkaAwareTransactionManager() != null
				|| properties.getTransactionManager() != null;
		DefaultAfterRollbackProcessor<? super K, ? super V> former = transactional
				? defaultProcessor(container, guards.reporter()) : null;
		boolean ownHandling = container.getCommonErrorHandler() != null || (transactional && former == null);
		ContainerGuard guard = guards.create(topics(container), KafkaException.class, container::isRunning);
		KafkaDeliveries<K, V> deliveries = new KafkaDeliveries<>(guard, properties.getAckMode(), ownHandling);
		deliveries.addTo(container);
		if (ownHandling) {
			return;
		}
		if (former == null) {
			container.setCommonErrorHandler(new LockErrorHandler(deliveries, properties));
			return;
		}
		@SuppressWarnings("unchecked") // it only passes records on
		DefaultAfterRollbackProcessor<K, V> others = (DefaultAfterRollbackProcessor<K, V>) former;
		container.setAfterRollbackProcessor(new LockRollbackProcessor<>(others, deliveries,
				PrivateMember.KAFKA_INTERCEPTS_FIRST.get(container).orElse(false).equals(true)));
	}

	private static String topics(AbstractMessageListenerContainer<?, ?> container) {
		String[] topics = container.getContainerProperties().getTopics();
		return (topics != null && topics.length > 0) ? String.join(", ", topics)
				: String.valueOf(container.getListenerId());
	}

	/** A container always has a processor, and no method tells who has created it. */
	private static <K, V> @Nullable DefaultAfterRollbackProcessor<? super K, ? super V> defaultProcessor(
			AbstractMessageListenerContainer<K, V> container, Reporter reporter) {
		try {
			return (container
				.getAfterRollbackProcessor() instanceof DefaultAfterRollbackProcessor<? super K, ? super V> processor
					&& processor.getClass() == DefaultAfterRollbackProcessor.class
					&& SeekUtils.DEFAULT_BACK_OFF.equals(PrivateMember.KAFKA_BACK_OFF.get(processor).orElseThrow())
					&& recoverer(processor) == recoverer(new DefaultAfterRollbackProcessor<>())) ? processor : null;
		}
		catch (NoSuchElementException ex) {
			reporter.warn(Risk.UNSUPPORTED_VERSION, "spring-kafka",
					"the after-rollback processor of this version cannot be examined, and the default one drops a "
							+ "record whose lock is busy",
					"If a listener uses locks, declare a DefaultAfterRollbackProcessor bean with a back-off");
			return null;
		}
	}

	private static Class<?> recoverer(Object processor) {
		return PrivateMember.KAFKA_FAILURE_TRACKER.get(processor)
			.flatMap(PrivateMember.KAFKA_RECOVERER::get)
			.orElseThrow()
			.getClass();
	}

}
