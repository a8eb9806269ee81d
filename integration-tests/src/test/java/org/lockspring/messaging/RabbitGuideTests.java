package org.lockspring.messaging;

import com.rabbitmq.client.Channel;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.FencingTokenHeader;
import org.lockspring.LockMode;
import org.lockspring.SenderLockException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.SenderLocks;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.testing.UsesServer;

import org.springframework.amqp.rabbit.annotation.EnableRabbit;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.connection.Connection;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.test.TestRabbitTemplate;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.ArgumentMatchers.anyBoolean;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * The recipe for RabbitMQ in docs/reference/fencing.md. Its test support needs no broker.
 */
@Tag("slow")
@UsesServer("h2")
@SpringBootTest(classes = RabbitGuideTests.Application.class, properties = { "lock.efficiency.backend=memory",
		"lock.correctness.backend=memory", "spring.datasource.generate-unique-name=true" })
class RabbitGuideTests {

	@Autowired
	private PriceSender sender;

	@Autowired
	private Products products;

	@Autowired
	private RabbitTemplate rabbit;

	@Test
	void messageOfAnOldHolderChangesNothing() {
		this.sender.send("pen", 2);
		this.sender.send("pen", 3);
		assertThat(this.products.price()).isEqualTo(3);
		assertThatThrownBy(() -> this.rabbit.convertAndSend("prices", "1", (message) -> {
			message.getMessageProperties().setHeader("product", "pen");
			message.getMessageProperties()
				.setHeader(FencingTokenHeader.NAME, "\"price:pen\";token=\"1\";owner=\"old\"");
			return message;
		})).hasRootCauseInstanceOf(StaleFencingTokenException.class)
			.hasStackTraceContaining(SenderLockException.class.getName());
		assertThat(this.products.price()).isEqualTo(3);
	}

	@Configuration(proxyBeanMethods = false)
	@EnableRabbit
	@Import({ Products.Application.class, Products.class, PriceSender.class, PriceListener.class })
	static class Application {

		@Bean
		ConnectionFactory connectionFactory() {
			ConnectionFactory factory = mock(ConnectionFactory.class);
			Connection connection = mock(Connection.class);
			Channel channel = mock(Channel.class);
			given(factory.createConnection()).willReturn(connection);
			given(connection.createChannel(anyBoolean())).willReturn(channel);
			given(channel.isOpen()).willReturn(true);
			return factory;
		}

		@Bean
		TestRabbitTemplate rabbitTemplate(ConnectionFactory connectionFactory) {
			return new TestRabbitTemplate(connectionFactory);
		}

		@Bean
		SimpleRabbitListenerContainerFactory rabbitListenerContainerFactory(ConnectionFactory connectionFactory) {
			SimpleRabbitListenerContainerFactory factory = new SimpleRabbitListenerContainerFactory();
			factory.setConnectionFactory(connectionFactory);
			return factory;
		}

	}

	static class PriceSender {

		private final RabbitTemplate rabbit;

		PriceSender(RabbitTemplate rabbit) {
			this.rabbit = rabbit;
		}

		@DistributedLock(key = "price:#{#product}", mode = LockMode.CORRECTNESS)
		public void send(String product, int price) {
			this.rabbit.convertAndSend("prices", String.valueOf(price), (message) -> {
				message.getMessageProperties().setHeader("product", product);
				message.getMessageProperties().setHeader(FencingTokenHeader.NAME, FencingTokenHeader.current());
				return message;
			});
		}

	}

	static class PriceListener {

		private final SenderLocks senders;

		private final JdbcTemplate jdbc;

		PriceListener(SenderLocks senders, JdbcTemplate jdbc) {
			this.senders = senders;
			this.jdbc = jdbc;
		}

		@RabbitListener(queues = "prices")
		@Transactional
		public void update(String price, @Header String product,
				@Header(name = FencingTokenHeader.NAME, required = false) String tokens) {
			this.senders.execute(tokens, "price:" + product,
					(lease) -> this.jdbc.update("UPDATE product SET price = ? WHERE id = ?", price, product));
		}

	}

}
