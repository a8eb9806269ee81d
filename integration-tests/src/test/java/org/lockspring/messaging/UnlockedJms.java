package org.lockspring.messaging;

import java.util.List;

import jakarta.jms.JMSException;
import jakarta.jms.Session;
import org.apache.activemq.artemis.jms.client.ActiveMQConnectionFactory;

import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.jms.listener.AbstractMessageListenerContainer;
import org.springframework.scheduling.support.TaskUtils;

@Import(ArtemisListenerTests.Factories.class)
class UnlockedJms extends Unlocked {

	static final List<String> KINDS = List.of("auto", "client", "transacted");

	@Bean
	static DefaultJmsListenerContainerFactory auto(ActiveMQConnectionFactory connections) {
		DefaultJmsListenerContainerFactory factory = new DefaultJmsListenerContainerFactory();
		factory.setConnectionFactory(connections);
		factory.setAutoStartup(false);
		factory.setReceiveTimeout(100L);
		factory.setTaskExecutor(new SimpleAsyncTaskExecutor("unlocked"));
		factory.setErrorHandler(TaskUtils.LOG_AND_SUPPRESS_ERROR_HANDLER);
		return factory;
	}

	@Bean
	static DefaultJmsListenerContainerFactory client(ActiveMQConnectionFactory connections) {
		DefaultJmsListenerContainerFactory factory = auto(connections);
		factory.setSessionAcknowledgeMode(Session.CLIENT_ACKNOWLEDGE);
		return factory;
	}

	@Bean
	static DefaultJmsListenerContainerFactory transacted(ActiveMQConnectionFactory connections) {
		DefaultJmsListenerContainerFactory factory = auto(connections);
		factory.setSessionTransacted(true);
		return factory;
	}

	@Override
	List<String> kinds() {
		return KINDS;
	}

	@Override
	List<String> hooks(ApplicationContext context) {
		return context.getBean(JmsListenerEndpointRegistry.class)
			.getListenerContainers()
			.stream()
			.map((container) -> ((AbstractMessageListenerContainer) container).getMessageListener()
				.getClass()
				.getName())
			.toList();
	}

	@JmsListener(destination = "${side}-auto", containerFactory = "auto")
	@JmsListener(destination = "${side}-client", containerFactory = "client")
	@JmsListener(destination = "${side}-transacted", containerFactory = "transacted")
	void single(String message, Session session) throws JMSException {
		if (handle(message) && message.endsWith("declined") && session.getTransacted()) {
			session.rollback();
		}
	}

}
