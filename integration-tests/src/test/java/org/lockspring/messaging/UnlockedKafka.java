package org.lockspring.messaging;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

import org.lockspring.internal.PrivateMember;

import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.util.ObjectUtils;

class UnlockedKafka extends Unlocked {

	static final List<String> KINDS = List.of("auto", "manual", "immediate", "transactional", "batch",
			"immediate-batch", "indexed");

	@Bean
	static ConcurrentKafkaListenerContainerFactory<Object, Object> kafkaListenerContainerFactory(
			ConsumerFactory<Object, Object> consumers, DefaultKafkaProducerFactory<?, ?> producers) {
		producers.setTransactionIdPrefix(UUID.randomUUID().toString());
		ConcurrentKafkaListenerContainerFactory<Object, Object> factory = new ConcurrentKafkaListenerContainerFactory<>();
		factory.setConsumerFactory(consumers);
		factory.setAutoStartup(false);
		factory.setContainerCustomizer((container) -> {
			ContainerProperties properties = container.getContainerProperties();
			String topic = properties.getTopics()[0];
			properties.setGroupId(topic);
			properties.setListenerTaskExecutor(new SimpleAsyncTaskExecutor("unlocked"));
			properties.getKafkaConsumerProperties().setProperty("max.poll.records", "4");
			properties.setAckMode(topic.contains("manual") ? AckMode.MANUAL
					: topic.contains("immediate") ? AckMode.MANUAL_IMMEDIATE : AckMode.BATCH);
			if (topic.endsWith("transactional")) {
				properties.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
			}
		});
		return factory;
	}

	@Override
	List<String> kinds() {
		return KINDS;
	}

	@Override
	List<String> hooks(ApplicationContext context) {
		return context.getBean(KafkaListenerEndpointRegistry.class)
			.getListenerContainers()
			.stream()
			.map((container) -> (AbstractMessageListenerContainer<?, ?>) container)
			.flatMap((container) -> Stream.of(container.getCommonErrorHandler(), container.getAfterRollbackProcessor(),
					PrivateMember.KAFKA_RECORD_INTERCEPTOR.get(container).orElse(null),
					PrivateMember.KAFKA_BATCH_INTERCEPTOR.get(container).orElse(null)))
			.map(ObjectUtils::nullSafeClassName)
			.toList();
	}

	@KafkaListener(topics = "${side}-auto")
	@KafkaListener(topics = "${side}-transactional")
	void single(String message) {
		handle(message);
	}

	@KafkaListener(topics = "${side}-manual")
	@KafkaListener(topics = "${side}-immediate")
	void manual(String message, Acknowledgment acknowledgment) {
		if (handle(message) && message.endsWith("declined")) {
			acknowledgment.nack(Duration.ZERO);
		}
		else if (!message.endsWith("end")) {
			acknowledgment.acknowledge();
		}
	}

	@KafkaListener(topics = "${side}-batch", batch = "true")
	void batch(List<String> messages) {
		messages.forEach(this::handle);
	}

	@KafkaListener(topics = "${side}-immediate-batch", batch = "true")
	void manualBatch(List<String> messages, Acknowledgment acknowledgment) {
		messages.forEach(this::handle);
		acknowledgment.acknowledge();
	}

	@KafkaListener(topics = "${side}-indexed", batch = "true")
	void indexed(List<String> messages) {
		for (String message : messages) {
			try {
				handle(message);
			}
			catch (IllegalStateException ex) {
				throw new BatchListenerFailedException("A record has failed", ex, messages.indexOf(message));
			}
		}
	}

}
