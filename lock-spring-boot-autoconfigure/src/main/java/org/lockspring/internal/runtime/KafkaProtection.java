package org.lockspring.internal.runtime;

import org.lockspring.annotation.LockDefinitionValidator;
import org.lockspring.internal.kafka.LateCommitCheck;
import org.lockspring.internal.kafka.RefusedRecords;
import org.lockspring.internal.report.Reporter;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.SmartLifecycle;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;

/**
 * Prepares Spring Kafka for locks, when its listeners are registered but not yet running.
 * That applies to all of them, because any listener may call a locked method.
 */
@ConditionalOnClass(KafkaListenerEndpointRegistry.class)
public final class KafkaProtection implements SmartLifecycle, AopInfrastructureBean {

	private final ListableBeanFactory beans;

	private volatile boolean applied;

	public KafkaProtection(ListableBeanFactory beans) {
		this.beans = beans;
	}

	@Override
	public void start() {
		Reporter reporter = Reporter.of(this.beans);
		this.beans.getBeansOfType(KafkaListenerEndpointRegistry.class, false, false)
			.values()
			.stream()
			.flatMap((registry) -> registry.getListenerContainers().stream())
			.filter(AbstractMessageListenerContainer.class::isInstance)
			.forEach(
					(container) -> RefusedRecords.keepIn((AbstractMessageListenerContainer<?, ?>) container, reporter));
		LockDefinitionValidator definitions = this.beans.getBeanProvider(LockDefinitionValidator.class).getIfUnique();
		if (definitions != null && !definitions.onceMethods().isEmpty()) {
			for (ProducerFactory<?, ?> factory : this.beans.getBeansOfType(ProducerFactory.class, false, false)
				.values()) {
				LateCommitCheck.addTo(factory, reporter);
			}
		}
		this.applied = true;
	}

	@Override
	public void stop() {
		// The changes outlast a restart
	}

	@Override
	public boolean isRunning() {
		return this.applied;
	}

	@Override
	public int getPhase() {
		return Integer.MIN_VALUE;
	}

}
