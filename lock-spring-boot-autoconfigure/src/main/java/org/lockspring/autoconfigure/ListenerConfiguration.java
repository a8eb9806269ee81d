package org.lockspring.autoconfigure;

import org.lockspring.autoconfigure.internal.annotation.JmsProtection;
import org.lockspring.autoconfigure.internal.annotation.KafkaProtection;
import org.lockspring.autoconfigure.internal.annotation.RabbitProtection;
import org.lockspring.autoconfigure.internal.condition.ConditionalOnSwitch;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.context.annotation.Import;

/** All that the starter adds to the containers and producers of messaging libraries. */
@ConditionalOnSwitch(name = "lock.listeners.enabled", matchIfMissing = true)
@Import({ KafkaProtection.class, RabbitProtection.class, JmsProtection.class })
final class ListenerConfiguration implements AopInfrastructureBean {

}
