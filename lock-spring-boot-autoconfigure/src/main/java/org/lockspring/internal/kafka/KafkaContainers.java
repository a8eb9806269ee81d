package org.lockspring.internal.kafka;

import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.PrivateMember;
import org.lockspring.internal.delivery.ListenerGuard;
import org.lockspring.internal.delivery.ListenerGuards;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.beans.BeansException;
import org.springframework.beans.DirectFieldAccessor;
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
		ListenerGuard guard = guards.create(topics(container), KafkaException.class, container::isRunning);
		KafkaDeliveries<K, V> deliveries = new KafkaDeliveries<>(guard, properties.getAckMode(), ownHandling);
		deliveries.addTo(container);
		if (ownHandling) {
			return;
		}
		if (former == null) {
			container.setCommonErrorHandler(new LockErrorHandler(guard, deliveries, properties));
			return;
		}
		@SuppressWarnings("unchecked") // it only passes records on
		DefaultAfterRollbackProcessor<K, V> others = (DefaultAfterRollbackProcessor<K, V>) former;
		container.setAfterRollbackProcessor(new LockRollbackProcessor<>(others, guard, deliveries,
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
					&& SeekUtils.DEFAULT_BACK_OFF.equals(field(processor, "backOff"))
					&& field(processor, "failureTracker.recoverer")
						.getClass() == field(new DefaultAfterRollbackProcessor<>(), "failureTracker.recoverer")
							.getClass()) ? processor : null;
		}
		catch (BeansException ex) {
			reporter.suspect(Risk.UNSUPPORTED_VERSION, "spring-kafka",
					"the after-rollback processor of this version cannot be examined, and the default one drops a "
							+ "record whose lock is busy",
					"If a listener uses locks, declare a DefaultAfterRollbackProcessor bean with a back-off");
			return null;
		}
	}

	private static Object field(Object processor, String path) {
		return Objects.requireNonNull(new DirectFieldAccessor(processor).getPropertyValue(path));
	}

}
