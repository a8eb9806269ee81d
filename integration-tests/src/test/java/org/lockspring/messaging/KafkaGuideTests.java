package org.lockspring.messaging;

import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.FencingTokenHeader;
import org.lockspring.LockMode;
import org.lockspring.SenderLockException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.SenderLocks;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.stereotype.Component;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The recipe for Kafka in docs/reference/fencing.md, with a broker in this JVM. */
@Tag("slow")
@UsesServer("h2")
@EmbeddedKafka(partitions = 1, topics = "prices")
@SpringBootTest(classes = KafkaGuideTests.Application.class, properties = { "lock.efficiency.backend=memory",
		"lock.correctness.backend=memory", "spring.datasource.generate-unique-name=true" })
class KafkaGuideTests {

	private static final BlockingQueue<Throwable> refused = new LinkedBlockingQueue<>();

	@Autowired
	private PriceSender sender;

	@Autowired
	private Products products;

	@Autowired
	private KafkaTemplate<String, String> kafka;

	@Test
	void messageOfAnOldHolderChangesNothing() throws Exception {
		this.sender.send("pen", 2);
		await().until(() -> this.products.price() == 2);
		this.sender.send("pen", 3);
		await().until(() -> this.products.price() == 3);
		this.kafka.send(MessageBuilder.withPayload("1")
			.setHeader(KafkaHeaders.TOPIC, "prices")
			.setHeader(KafkaHeaders.KEY, "pen")
			.setHeader(FencingTokenHeader.NAME, "\"price:pen\";token=\"1\";owner=\"old\"")
			.build());
		assertThat(refused.poll(30, TimeUnit.SECONDS)).isInstanceOfSatisfying(SenderLockException.class,
				(ex) -> assertThat(ex.getReason()).isEqualTo(SenderLockException.Reason.STALE));
		this.kafka.send("prices", "pen", "1").get();
		assertThat(refused.poll(30, TimeUnit.SECONDS)).isInstanceOfSatisfying(SenderLockException.class,
				(ex) -> assertThat(ex.getReason()).isEqualTo(SenderLockException.Reason.MISSING));
		assertThat(this.products.price()).isEqualTo(3);
	}

	@Configuration(proxyBeanMethods = false)
	@EnableKafka
	@Import({ Products.Application.class, Products.class, PriceSender.class, PriceListener.class })
	static class Application {

		@Bean
		KafkaTemplate<String, String> kafkaTemplate(@Value("${spring.embedded.kafka.brokers}") String brokers) {
			return new KafkaTemplate<>(
					new DefaultKafkaProducerFactory<>(Map.of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, brokers),
							new StringSerializer(), new StringSerializer()));
		}

		@Bean
		ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory(
				@Value("${spring.embedded.kafka.brokers}") String brokers) {
			ConcurrentKafkaListenerContainerFactory<String, String> factory = new ConcurrentKafkaListenerContainerFactory<>();
			factory
				.setConsumerFactory(new DefaultKafkaConsumerFactory<>(
						Map.of(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, brokers,
								ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest"),
						new StringDeserializer(), new StringDeserializer()));
			DefaultErrorHandler errorHandler = new DefaultErrorHandler((message, ex) -> refused.add(ex.getCause()));
			errorHandler.addNotRetryableExceptions(SenderLockException.class);
			factory.setCommonErrorHandler(errorHandler);
			return factory;
		}

	}

	@Service
	static class PriceSender {

		private final KafkaTemplate<String, String> kafka;

		PriceSender(KafkaTemplate<String, String> kafka) {
			this.kafka = kafka;
		}

		@DistributedLock(key = "price:#{#product}", mode = LockMode.CORRECTNESS)
		public void send(String product, int price) {
			this.kafka.send(MessageBuilder.withPayload(String.valueOf(price))
				.setHeader(KafkaHeaders.TOPIC, "prices")
				.setHeader(KafkaHeaders.KEY, product)
				.setHeader(FencingTokenHeader.NAME, FencingTokenHeader.current())
				.build());
		}

	}

	@Component
	static class PriceListener {

		private final SenderLocks senders;

		private final JdbcTemplate jdbc;

		PriceListener(SenderLocks senders, JdbcTemplate jdbc) {
			this.senders = senders;
			this.jdbc = jdbc;
		}

		@KafkaListener(topics = "prices", groupId = "shop")
		@Transactional
		public void update(String price, @Header(KafkaHeaders.RECEIVED_KEY) String product,
				@Header(name = FencingTokenHeader.NAME, required = false) String tokens) {
			this.senders.execute(tokens, "price:" + product,
					(lease) -> this.jdbc.update("UPDATE product SET price = ? WHERE id = ?", price, product));
		}

	}

}
