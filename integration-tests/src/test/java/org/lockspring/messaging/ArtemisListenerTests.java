package org.lockspring.messaging;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import jakarta.jms.JMSException;
import jakarta.jms.Message;
import jakarta.jms.MessageProducer;
import jakarta.jms.Session;
import jakarta.jms.TextMessage;
import org.apache.activemq.artemis.api.core.QueueConfiguration;
import org.apache.activemq.artemis.api.core.RoutingType;
import org.apache.activemq.artemis.api.core.SimpleString;
import org.apache.activemq.artemis.core.config.impl.ConfigurationImpl;
import org.apache.activemq.artemis.core.server.Queue;
import org.apache.activemq.artemis.core.server.embedded.EmbeddedActiveMQ;
import org.apache.activemq.artemis.core.settings.impl.AddressSettings;
import org.apache.activemq.artemis.jms.client.ActiveMQConnectionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.messaging.Inbox.Attempts;
import org.lockspring.testing.FreePorts;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.jms.core.JmsTemplate;
import org.springframework.messaging.handler.annotation.Payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The broker dead-letters a message after three deliveries. JMS has no batches. */
class ArtemisListenerTests extends ListenerContract {

	private EmbeddedActiveMQ broker;

	private ActiveMQConnectionFactory connections;

	private JmsTemplate jms;

	@Override
	List<String> startBroker() throws Exception {
		String url = "tcp://127.0.0.1:" + FreePorts.next();
		this.broker = new EmbeddedActiveMQ().setConfiguration(new ConfigurationImpl().setPersistenceEnabled(false)
			.setSecurityEnabled(false)
			.setJMXManagementEnabled(false)
			.setMaxDiskUsage(-1)
			.addAcceptorConfiguration("tcp", url)
			.addQueueConfiguration(QueueConfiguration.of("dead").setRoutingType(RoutingType.ANYCAST))
			.addAddressSetting("#",
					new AddressSettings().setMaxDeliveryAttempts(3).setDeadLetterAddress(SimpleString.of("dead"))));
		this.broker.start();
		this.connections = new ActiveMQConnectionFactory(url + "?blockOnNonDurableSend=true");
		this.jms = new JmsTemplate(this.connections);
		this.jms.setReceiveTimeout(JmsTemplate.RECEIVE_TIMEOUT_NO_WAIT);
		return List.of("broker=" + url, "spring.jms.listener.receive-timeout=100ms");
	}

	@Override
	void stopBroker() throws Exception {
		this.connections.close();
		this.broker.stop();
	}

	@Override
	Class<?> listeners() {
		return Listeners.class;
	}

	@Override
	Class<?> scriptListeners() {
		return Scripts.class;
	}

	@Override
	Class<? extends SmartLifecycle> registry() {
		return JmsListenerEndpointRegistry.class;
	}

	@Override
	Class<?> returningListener() {
		return Returning.class;
	}

	@Override
	Class<? extends Unlocked> unlockedListeners() {
		return UnlockedJms.class;
	}

	@Override
	long position(String queue) {
		Queue stored = this.broker.getActiveMQServer().locateQueue(queue);
		// An acknowledgment outside a transaction is not confirmed
		await().pollDelay(Duration.ZERO).until(() -> stored.getDeliveringCount() == 0);
		return stored.getMessageCount();
	}

	@Override
	List<String> queues() {
		return List.of("once", "inner", "manual", "bytes");
	}

	@Override
	void send(String queue, List<String> ids) {
		ids.forEach((id) -> this.jms.convertAndSend(queue,
				queue.equals("bytes") ? id.getBytes(StandardCharsets.UTF_8) : id));
	}

	@Override
	boolean hasAcknowledgedAll(String queue) {
		return this.broker.getActiveMQServer().locateQueue(queue).getMessageCount() == 0;
	}

	@Override
	List<String> deadLetters() {
		return drain("dead");
	}

	private List<String> drain(String queue) {
		return Stream.generate(() -> this.jms.receiveAndConvert(queue))
			.takeWhile(Objects::nonNull)
			.map(String::valueOf)
			.toList();
	}

	@ParameterizedTest
	@ValueSource(strings = { "script", "script-session" })
	void transactionOfTheContainerSendsOnce(String queue) throws Exception {
		JmsTemplate inTransaction = this.instances.get(0).getBean(JmsTemplate.class);
		try (LockLease held = hold(id("busy"))) {
			play(queue, () -> {
				if (queue.equals("script")) {
					inTransaction.convertAndSend("sent", "text");
				}
				this.inbox.storeLocked(held.key());
			});
			await().during(Duration.ofSeconds(2)).until(() -> Attempts.of(id("busy")) == 2);
		}
		await().until(() -> stored(id("busy")) == 1 && hasAcknowledgedAll(queue));
		assertThat(drain("sent")).containsExactly("text");
		assertThat(reports()).contains("of " + queue + ": a message that cannot get its lock goes back to the broker",
				"max-delivery-attempts");
	}

	@Test
	void duplicateDoesNotCommitWhatItsListenerHasSent() throws Exception {
		this.inbox.storeOnce(id("done"));
		play("script-session", () -> this.inbox.storeOnce(id("done")));
		await().until(() -> deadLetters().contains(id("script")));
		assertThat(drain("sent")).isEmpty();
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void containerWithoutTransactionsLogsTheMessageThatItDropsAtShutdown(CapturedOutput output) throws Exception {
		try (LockLease held = hold(id("busy"));
				ConfigurableApplicationContext instance = start(List.of(Untransacted.class), true,
						"spring.jms.listener.session.transacted=false")) {
			Inbox own = instance.getBean(Inbox.class);
			play("untransacted", () -> own.storeLocked(held.key()));
			await().until(() -> Attempts.of(held.key()) > 1);
		}
		assertThat(output).contains("A message of untransacted is lost");
	}

	@Import(Factories.class)
	static class Untransacted {

		@JmsListener(destination = "untransacted")
		void on(String id) {
			Inbox.runScript(id);
		}

	}

	@Import(Factories.class)
	static class Returning {

		@JmsListener(destination = "returning", containerFactory = "manual")
		@DistributedLock(key = "returning:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void on(@Payload String id, Message message, Session session) throws JMSException {
			try {
				Inbox.runScript(id);
				message.acknowledge();
			}
			catch (IllegalStateException ex) {
				session.recover();
			}
		}

	}

	static class Factories {

		@Bean
		ActiveMQConnectionFactory connections(@Value("${broker}") String url) {
			// Without a buffer, a consumer that has stopped keeps no messages
			return new ActiveMQConnectionFactory(url + "?consumerWindowSize=0");
		}

		@Bean
		DefaultJmsListenerContainerFactory manual(ActiveMQConnectionFactory connections) {
			DefaultJmsListenerContainerFactory factory = new DefaultJmsListenerContainerFactory();
			factory.setConnectionFactory(connections);
			factory.setSessionAcknowledgeMode(Session.CLIENT_ACKNOWLEDGE);
			factory.setReceiveTimeout(100L);
			return factory;
		}

	}

	@Import(Factories.class)
	static class Listeners {

		private final Inbox inbox;

		Listeners(Inbox inbox) {
			this.inbox = inbox;
		}

		@JmsListener(destination = "once")
		@DistributedLock(key = "once:#{#id.substring(5)}", mode = LockMode.CORRECTNESS, once = "forever")
		public void once(String id) {
			this.inbox.store(id);
			this.inbox.linger(id);
		}

		@JmsListener(destination = "inner")
		public void inner(String id) {
			this.inbox.storeOnce(id);
		}

		@JmsListener(destination = "bytes")
		public void bytes(byte[] id) {
			this.inbox.storeOnce(new String(id, StandardCharsets.UTF_8));
		}

		@JmsListener(destination = "manual", containerFactory = "manual")
		@DistributedLock(key = "manual:#{#id.substring(7)}", mode = LockMode.CORRECTNESS, once = "forever")
		public void manual(@Payload String id, Message message) throws JMSException {
			this.inbox.store(((TextMessage) message).getText());
			message.acknowledge();
			this.inbox.linger(id);
		}

	}

	static class Scripts {

		@JmsListener(destination = "script")
		@JmsListener(destination = "script-losing")
		@JmsListener(destination = "script-catching")
		public void single(String id) {
			Inbox.runScript(id);
		}

		@JmsListener(destination = "script-session")
		public void sending(String id, Session session) throws JMSException {
			try (MessageProducer producer = session.createProducer(session.createQueue("sent"))) {
				producer.send(session.createTextMessage("text"));
			}
			Inbox.runScript(id);
		}

	}

}
