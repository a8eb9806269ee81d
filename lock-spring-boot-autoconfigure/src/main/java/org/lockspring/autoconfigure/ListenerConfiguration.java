package org.lockspring.autoconfigure;

import org.lockspring.internal.listener.jms.JmsProtection;
import org.lockspring.internal.listener.kafka.KafkaProtection;
import org.lockspring.internal.listener.rabbit.RabbitProtection;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.context.annotation.Import;

/** All that the starter adds to the containers and producers of messaging libraries. */
@ConditionalOnSwitch(name = "lock.listeners.enabled", matchIfMissing = true)
@Import({ KafkaProtection.class, RabbitProtection.class, JmsProtection.class })
final class ListenerConfiguration implements AopInfrastructureBean {

}
