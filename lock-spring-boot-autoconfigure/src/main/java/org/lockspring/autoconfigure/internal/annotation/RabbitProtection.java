package org.lockspring.autoconfigure.internal.annotation;

import com.rabbitmq.client.Channel;
import org.lockspring.internal.report.Reporter;
import org.lockspring.messaging.internal.ListenerGuards;
import org.lockspring.messaging.internal.rabbit.RabbitAdvice;

import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;

/** Prepares Spring AMQP for locks. */
@ConditionalOnClass({ RabbitListenerEndpointRegistry.class, Channel.class })
public final class RabbitProtection extends ListenerProtection {

	public RabbitProtection(ListableBeanFactory beans, Reporter reporter) {
		super(beans, reporter);
	}

	@Override
	protected void protect(ListenerGuards guards) {
		// The interface of the containers has moved between versions
		existing(RabbitListenerEndpointRegistry.class)
			.<Object>flatMap((registry) -> registry.getListenerContainers().stream())
			.filter(AbstractMessageListenerContainer.class::isInstance)
			.forEach((container) -> RabbitAdvice.addTo((AbstractMessageListenerContainer) container, guards));
	}

}
