package org.lockspring.autoconfigure.internal.annotation;

import org.lockspring.internal.report.Reporter;
import org.lockspring.messaging.internal.ListenerGuards;
import org.lockspring.messaging.internal.kafka.KafkaContainers;
import org.lockspring.messaging.internal.kafka.LateCommitCheck;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;

/** Prepares Spring Kafka for locks. */
@ConditionalOnClass(KafkaListenerEndpointRegistry.class)
public final class KafkaProtection extends ListenerProtection {

	public KafkaProtection(ListableBeanFactory beans, Reporter reporter) {
		super(beans, reporter);
	}

	@Override
	protected void protect(ListenerGuards guards) {
		existing(KafkaListenerEndpointRegistry.class).flatMap((registry) -> registry.getListenerContainers().stream())
			.filter(AbstractMessageListenerContainer.class::isInstance)
			.forEach((container) -> KafkaContainers.guard((AbstractMessageListenerContainer<?, ?>) container, guards));
		if (existing(LockDefinitionValidator.class).anyMatch((definitions) -> !definitions.onceMethods().isEmpty())) {
			existing(ProducerFactory.class)
				.forEach((factory) -> LateCommitCheck.addTo((ProducerFactory<?, ?>) factory, guards.reporter()));
		}
	}

}
