package org.lockspring.autoconfigure.internal.annotation;

import jakarta.jms.Session;
import org.lockspring.internal.report.Reporter;
import org.lockspring.messaging.internal.ListenerGuards;
import org.lockspring.messaging.internal.jms.GuardedJmsListener;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.jms.listener.AbstractMessageListenerContainer;

/** Prepares Spring JMS for locks. */
@ConditionalOnClass({ JmsListenerEndpointRegistry.class, Session.class })
public final class JmsProtection extends ListenerProtection {

	public JmsProtection(ListableBeanFactory beans, Reporter reporter) {
		super(beans, reporter);
	}

	@Override
	protected void protect(ListenerGuards guards) {
		existing(JmsListenerEndpointRegistry.class).flatMap((registry) -> registry.getListenerContainers().stream())
			.filter(AbstractMessageListenerContainer.class::isInstance)
			.forEach((container) -> GuardedJmsListener.addTo((AbstractMessageListenerContainer) container, guards));
	}

}
