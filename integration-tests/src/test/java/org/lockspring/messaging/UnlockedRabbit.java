package org.lockspring.messaging;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import com.rabbitmq.client.Channel;
import org.lockspring.internal.PrivateMember;

import org.springframework.amqp.core.Message;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.amqp.support.AmqpHeaders;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.util.ObjectUtils;

class UnlockedRabbit extends Unlocked {

	static final List<String> KINDS = List.of("auto", "none", "manual", "transacted", "batch", "manual-batch");

	private final Set<Channel> channels = Collections
		.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));

	@Bean
	static SimpleRabbitListenerContainerFactory rabbitListenerContainerFactory(ConnectionFactory connections) {
		SimpleRabbitListenerContainerFactory factory = new SimpleRabbitListenerContainerFactory();
		factory.setConnectionFactory(connections);
		factory.setAutoStartup(false);
		factory.setDefaultRequeueRejected(false);
		factory.setReceiveTimeout(100L);
		factory.setTaskExecutor(new SimpleAsyncTaskExecutor("unlocked"));
		return factory;
	}

	@Bean
	static SimpleRabbitListenerContainerFactory transacted(ConnectionFactory connections) {
		SimpleRabbitListenerContainerFactory factory = rabbitListenerContainerFactory(connections);
		factory.setChannelTransacted(true);
		return factory;
	}

	@Bean
	static SimpleRabbitListenerContainerFactory batches(ConnectionFactory connections) {
		SimpleRabbitListenerContainerFactory factory = rabbitListenerContainerFactory(connections);
		factory.setConsumerBatchEnabled(true);
		factory.setBatchListener(true);
		factory.setBatchSize(4);
		factory.setReceiveTimeout(1000L);
		return factory;
	}

	@Override
	List<String> kinds() {
		return KINDS;
	}

	@Override
	List<String> hooks(ApplicationContext context) {
		Collection<?> containers = context.getBean(RabbitListenerEndpointRegistry.class).getListenerContainers();
		return containers.stream()
			.flatMap((container) -> Stream.of((Object[]) PrivateMember.RABBIT_ADVICE.get(container).orElseThrow()))
			.map(ObjectUtils::nullSafeClassName)
			.toList();
	}

	@RabbitListener(queues = "${side}-auto")
	@RabbitListener(queues = "${side}-none", ackMode = "NONE")
	@RabbitListener(queues = "${side}-transacted", containerFactory = "transacted")
	void single(String message, Channel channel) {
		// Workers synchronize on it
		if (this.channels.add(channel)) {
			of(message).add("another channel");
		}
		handle(message);
	}

	@RabbitListener(queues = "${side}-manual", ackMode = "MANUAL")
	void manual(String message, Channel channel, @Header(AmqpHeaders.DELIVERY_TAG) long tag) throws IOException {
		single(message, channel);
		if (message.endsWith("declined")) {
			channel.basicReject(tag, false);
		}
		else {
			channel.basicAck(tag, false);
		}
	}

	@RabbitListener(queues = "${side}-batch", containerFactory = "batches")
	void batch(List<String> messages, Channel channel) {
		messages.forEach((message) -> single(message, channel));
	}

	@RabbitListener(queues = "${side}-manual-batch", containerFactory = "batches", ackMode = "MANUAL")
	void manualBatch(List<Message> messages, Channel channel) throws IOException {
		for (Message message : messages) {
			long tag = message.getMessageProperties().getDeliveryTag();
			try {
				manual(new String(message.getBody(), StandardCharsets.UTF_8), channel, tag);
			}
			catch (IllegalStateException ex) {
				channel.basicNack(tag, false, false);
			}
		}
	}

}
