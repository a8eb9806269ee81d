package org.lockspring.messaging.internal.kafka;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.PrivateMember;
import org.lockspring.messaging.internal.ContainerGuard;
import org.lockspring.messaging.internal.ListenerGuards;

import org.springframework.kafka.KafkaException;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.adapter.AsyncRepliesAware;

/**
 * Leads the exceptions of locks past Spring Kafka's retries, and leaves any other error
 * handling as it is.
 */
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
		CommonErrorHandler handler = container.getCommonErrorHandler();
		boolean known = (handler == null || isKnown(handler, properties, transactional)) && (!transactional
				|| container.getAfterRollbackProcessor().getClass() == DefaultAfterRollbackProcessor.class);
		ContainerGuard guard = guards.create(topics(container), KafkaException.class, container::isRunning);
		KafkaDeliveries<K, V> deliveries = new KafkaDeliveries<>(guard, properties.getAckMode(), !known);
		deliveries.addTo(container);
		if (!known) {
			return;
		}
		if (!transactional) {
			container.setCommonErrorHandler(new LockErrorHandler(
					(handler != null) ? handler : new DefaultErrorHandler(), deliveries, properties));
			return;
		}
		if (handler != null) {
			container.setCommonErrorHandler(new RollingBackErrorHandler(handler, deliveries));
		}
		@SuppressWarnings("unchecked") // it only passes records on
		DefaultAfterRollbackProcessor<K, V> others = (DefaultAfterRollbackProcessor<K, V>) container
			.getAfterRollbackProcessor();
		container.setAfterRollbackProcessor(new LockRollbackProcessor<>(others, deliveries,
				PrivateMember.KAFKA_INTERCEPTS_FIRST.get(container).orElse(false).equals(true)));
	}

	/**
	 * Return whether a handler only counts attempts, as that of retry topics does. A
	 * subclass may do anything. Without seeks, no exception of a handler rolls back, and
	 * a seek for an asynchronous failure would repeat the records after it.
	 */
	private static boolean isKnown(CommonErrorHandler handler, ContainerProperties properties, boolean transactional) {
		return handler.getClass() == DefaultErrorHandler.class && (!transactional || handler.seeksAfterHandling())
				&& !isAsynchronous(properties.getMessageListener());
	}

	private static boolean isAsynchronous(@Nullable Object listener) {
		return (listener instanceof DelegatingMessageListener<?> wrapper) ? isAsynchronous(wrapper.getDelegate())
				: listener instanceof AsyncRepliesAware aware && aware.isAsyncReplies();
	}

	private static String topics(AbstractMessageListenerContainer<?, ?> container) {
		String[] topics = container.getContainerProperties().getTopics();
		return (topics != null && topics.length > 0) ? String.join(", ", topics)
				: String.valueOf(container.getListenerId());
	}

}
