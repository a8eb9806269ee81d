package org.lockspring.messaging;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import com.rabbitmq.client.Channel;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.internal.PrivateMember;
import org.lockspring.messaging.Inbox.Attempts;
import org.lockspring.once.LockRuns;
import org.lockspring.testing.Examples;
import org.lockspring.testing.RabbitServer;
import org.lockspring.testing.UsesServer;

import org.springframework.amqp.AmqpException;
import org.springframework.amqp.AmqpRejectAndDontRequeueException;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.config.DirectRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.retry.RejectAndDontRequeueRecoverer;
import org.springframework.amqp.rabbit.retry.RepublishMessageRecoverer;
import org.springframework.amqp.support.AmqpHeaders;
import org.springframework.beans.BeanUtils;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.stereotype.Component;
import org.springframework.util.ErrorHandler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

/**
 * The contract uses quorum queues, which dead-letter a message after four deliveries. A
 * waiting message can spend one before its headers show the type of its queue, and one at
 * the stop of each instance.
 */
@UsesServer({ "rabbitmq", "redis", "postgresql" })
class RabbitListenerTests extends ListenerContract {

	private static final List<String> SCRIPTS = List.of("script", "script-catching", "script-batch", "script-manual",
			"script-own", "script-retry", "script-transacted", "script-both", "script-losing", "script-settling",
			"returning", "recovered", "paid-orders");

	private RabbitServer server;

	private CachingConnectionFactory connections;

	private RabbitTemplate rabbit;

	@Override
	List<String> startBroker() throws IOException {
		this.server = new RabbitServer();
		this.connections = new CachingConnectionFactory("127.0.0.1", this.server.port());
		this.rabbit = new RabbitTemplate(this.connections);
		// A send returns when the broker has the message
		this.rabbit.setChannelTransacted(true);
		RabbitAdmin admin = new RabbitAdmin(this.connections);
		Stream.of("dead", "sent", "classic", "classic-manual")
			.forEach((queue) -> admin.declareQueue(QueueBuilder.durable(queue).build()));
		Stream.concat(Stream.of("classic-recovered"), Unlocked.queues(UnlockedRabbit.KINDS))
			.forEach((queue) -> admin
				.declareQueue(QueueBuilder.durable(queue).deadLetterExchange("").deadLetterRoutingKey("dead").build()));
		Stream.concat(queues().stream(), SCRIPTS.stream())
			.forEach((queue) -> admin.declareQueue(QueueBuilder.durable(queue)
				.quorum()
				.deliveryLimit(3)
				.deadLetterExchange("")
				.deadLetterRoutingKey("dead")
				.build()));
		return List.of("spring.rabbitmq.host=127.0.0.1", "spring.rabbitmq.port=" + this.server.port());
	}

	@Override
	void stopBroker() {
		this.connections.destroy();
		this.server.close();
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
		return RabbitListenerEndpointRegistry.class;
	}

	/** In Spring AMQP 3, a direct container cannot start after an asynchronous stop. */
	@Override
	void stop(SmartLifecycle registry) {
		registry.stop();
	}

	@Override
	Class<?> returningListener() {
		return Returning.class;
	}

	@Override
	Class<? extends Unlocked> unlockedListeners() {
		return UnlockedRabbit.class;
	}

	/** A container's stop can return before its channel has given its messages back. */
	@Override
	long position(String queue) {
		return await().pollDelay(Duration.ZERO)
			.until(() -> this.server.depth(queue), (depth) -> depth.unacknowledged() == 0)
			.ready();
	}

	@Override
	List<String> queues() {
		return List.of("once", "inner", "manual", "batch", "manual-batch", "direct");
	}

	@Override
	boolean retriesFailures(String queue) {
		return !queue.startsWith("manual");
	}

	@Override
	boolean givesUp(String queue) {
		return !queue.equals("batch"); // it would give up on the next message as well
	}

	@Override
	void send(String queue, List<String> ids) {
		ids.forEach((id) -> this.rabbit.convertAndSend(queue, id));
	}

	@Override
	boolean hasAcknowledgedAll(String queue) throws IOException {
		if (this.server.depth(queue).total() > 0) {
			return false;
		}
		// A listener can still run after it has settled its message. A stop waits for it
		List<AbstractMessageListenerContainer> containers = this.instances.stream()
			.<Object>flatMap((instance) -> instance.getBean(RabbitListenerEndpointRegistry.class)
				.getListenerContainers()
				.stream())
			.map(AbstractMessageListenerContainer.class::cast)
			.filter((container) -> container.getQueueNames()[0].equals(queue))
			.toList();
		containers.forEach(AbstractMessageListenerContainer::stop);
		containers.forEach(AbstractMessageListenerContainer::start);
		return true;
	}

	@Override
	List<String> deadLetters() {
		return drain("dead");
	}

	private List<String> drain(String queue) {
		return Stream.generate(() -> (String) this.rabbit.receiveAndConvert(queue))
			.takeWhile(Objects::nonNull)
			.toList();
	}

	@ParameterizedTest
	@ValueSource(strings = { "classic", "quorum" })
	void deliveredMessageCountsUntilItIsAcknowledged(String type) throws Exception {
		String queue = "unsettled-" + type;
		new RabbitAdmin(this.connections)
			.declareQueue(QueueBuilder.durable(queue).withArgument("x-queue-type", type).build());
		send(queue, List.of("text"));
		try (Channel channel = this.connections.createConnection().createChannel(false)) {
			long tag = channel.basicGet(queue, false).getEnvelope().getDeliveryTag();
			assertThat(hasAcknowledgedAll(queue)).isFalse();
			channel.basicAck(tag, false);
			await().until(() -> hasAcknowledgedAll(queue));
		}
	}

	@Test
	void failureAfterACommitDropsNothingOfItsBatch() {
		Inbox.scripts.put(id("1"), () -> this.inbox.storeOnce(id("before")));
		Inbox.scripts.put(id("2"), () -> twoSteps(2));
		Inbox.scripts.put(id("3"), () -> this.inbox.storeOnce(id("after")));
		send("script-batch", List.of(id("1"), id("2"), id("3")));
		await().until(() -> stored(id("second")) > 0 && stored(id("after")) == 1 && hasAcknowledgedAll("script-batch"));
		assertThat(stored(id("before"))).isOne();
		assertThat(deadLetters()).isEmpty();
	}

	@Test
	void messageThatAlwaysLosesItsLockDoesNotKeepItsBatchFromRunning() {
		Inbox.scripts.put(id("script"), () -> twoSteps(Integer.MAX_VALUE));
		Inbox.scripts.put(id("2"), () -> this.inbox.storeOnce(id("after")));
		send("script-batch", List.of(id("script"), id("2")));
		await().until(() -> hasGivenUp("script-batch"));
		await().until(() -> stored(id("after")) == 1 && hasAcknowledgedAll("script-batch"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "classic-manual", "script-both" })
	void manualListenerThatLosesItsLockGetsItsMessageAgain(String queue) throws Exception {
		play(queue, () -> twoSteps(1));
		await().until(() -> stored(id("second")) == 1 && hasAcknowledgedAll(queue));
	}

	@Test
	void duplicateOfAnInnerCallEndsInATransactionToo() throws Exception {
		this.inbox.storeOnce(id("done"));
		play("script-both", () -> this.inbox.storeOnce(id("done")));
		await().until(() -> hasGivenUp("script-both"));
		assertThat(Attempts.of(id("done"))).isEqualTo(2);
	}

	@Test
	void rejectionKeepsItsWritesAndItsMessageRunsWhenItComesBack() throws Exception {
		play("script-settling", () -> {
			this.inbox.store(id("complaint"));
			throw new IllegalArgumentException("The message is invalid");
		});
		await().until(() -> deadLetters().contains(id("script")));
		play("script-settling", () -> this.inbox.store(id("work")));
		await().until(() -> stored(id("work")) == 1 && hasAcknowledgedAll("script-settling"));
		assertThat(stored(id("complaint"))).isOne();
		assertThat(reports()).contains("it has rejected a message and returned normally");
	}

	@Test
	void acknowledgmentOfARunThatALockRollsBackIsNotSent() throws Exception {
		try (LockLease held = hold(id("busy"))) {
			play("script-settling", () -> this.inbox.storeLocked(held.key()));
			await().until(() -> Attempts.of(held.key()) > 2);
		}
		await().until(() -> stored(id("busy")) == 1 && hasAcknowledgedAll("script-settling"));
	}

	@ParameterizedTest
	@ValueSource(classes = { RejectAndDontRequeueRecoverer.class, Republishing.class })
	void recovererGetsAFailedMessageAndNoBusyOne(Class<?> recoverer) throws Exception {
		String queue = (recoverer == Republishing.class) ? "classic-recovered" : "recovered";
		try (ConfigurableApplicationContext instance = startWithRetry(recoverer)) {
			Inbox own = instance.getBean(Inbox.class);
			try (LockLease held = hold(id("busy"))) {
				play(queue, () -> {
					// In the retries, this must not end the listener as a duplicate
					own.storeOnce(id("first"));
					own.storeOnce(held.key());
				});
				await().until(() -> Attempts.of(held.key()) > 7);
			}
			await().until(() -> stored(id("busy")) == 1);
			play(queue, () -> own.storeOnce(id("poison")));
			await().until(() -> deadLetters().contains(id("script")));
			assertThat(reports(instance)).doesNotContain("listener");
		}
	}

	private ConfigurableApplicationContext startWithRetry(Class<?> recoverer) {
		return start(List.of(Recovered.class, recoverer), true, "spring.rabbitmq.listener.simple.retry.enabled=true",
				"spring.rabbitmq.listener.simple.retry.initial-interval=10ms",
				"spring.rabbitmq.listener.simple.default-requeue-rejected=false");
	}

	@ParameterizedTest
	@ValueSource(strings = { "classic", "classic-manual" })
	void laterMessagesOfAClassicQueuePassOneThatWaits(String queue) throws Exception {
		try (LockLease held = hold(id("busy"))) {
			play(queue, () -> this.inbox.storeOnce(held.key()));
			Inbox.scripts.put(id("later"), () -> this.inbox.storeOnce(id("later")));
			send(queue, List.of(id("later")));
			await().until(() -> stored(id("later")) == 1);
		}
		await().until(() -> stored(id("busy")) == 1 && hasAcknowledgedAll(queue));
	}

	@Test
	void messageThatTheListenerHasSettledIsNotRepeated() throws Exception {
		try (LockLease held = hold(id("busy"))) {
			play("script-manual", () -> this.inbox.storeLocked(held.key()));
			await().until(() -> deadLetters().contains(id("script")));
			assertThat(hasAcknowledgedAll("script-manual")).isTrue();
		}
		assertThat(Attempts.of(id("busy"))).isEqualTo(2);
	}

	@ParameterizedTest
	@ValueSource(strings = { "script-own", "script-retry" })
	void errorHandlingOfTheApplicationGetsTheRefusal(String queue) throws Exception {
		try (LockLease held = hold(id("busy"))) {
			play(queue, () -> this.inbox.storeLocked(held.key()));
			await().until(() -> deadLetters().contains(id("script")));
		}
		assertThat(Attempts.of(id("busy"))).isEqualTo(2);
		assertThat(reports()).contains("of " + queue + ": the application's own error handling");
	}

	@ParameterizedTest
	@ValueSource(strings = { "script-transacted", "script-both" })
	void transactionOfTheContainerSendsOnce(String queue) throws Exception {
		RabbitTemplate inTransaction = new RabbitTemplate(this.instances.get(0).getBean(ConnectionFactory.class));
		inTransaction.setChannelTransacted(true);
		try (LockLease held = hold(id("busy"))) {
			play(queue, () -> {
				inTransaction.convertAndSend("sent", "text");
				this.inbox.storeLocked(held.key());
			});
			await().during(Duration.ofSeconds(2)).until(() -> Attempts.of(id("busy")) == 2);
		}
		await().until(() -> stored(id("busy")) == 1 && hasAcknowledgedAll(queue));
		assertThat(drain("sent")).containsExactly("text");
		assertThat(reports()).contains("of " + queue + ": a message that cannot get its lock goes back to the broker");
	}

	@Test
	void exampleOfTheGuideRewardsAnOrderOnce() throws IOException {
		Examples.requireIn(RabbitListenerTests.class, "guide/events.md", "RabbitMQ and JMS");
		try (ConfigurableApplicationContext instance = start(Rewards.class)) {
			JdbcTemplate jdbc = instance.getBean(JdbcTemplate.class);
			jdbc.execute("CREATE TABLE customer AS SELECT 'ann' AS id, 0 AS points");
			for (String order : List.of("17", "17", "18")) {
				this.rabbit.convertAndSend("paid-orders", "ann", (message) -> {
					message.getMessageProperties().setMessageId(order);
					return message;
				});
			}
			await().until(() -> instance.getBean(LockRuns.class).findLast("rewards:18").isPresent());
			assertThat(jdbc.queryForObject("SELECT points FROM customer", Integer.class)).isEqualTo(2);
			assertThat(reports(instance)).doesNotContain("Rewards", "paid-orders");
		}
	}

	private static SimpleRabbitListenerContainerFactory factory(ConnectionFactory connections) {
		SimpleRabbitListenerContainerFactory factory = new SimpleRabbitListenerContainerFactory();
		factory.setConnectionFactory(connections);
		factory.setReceiveTimeout(100L);
		return factory;
	}

	static class Factories {

		@Bean
		SimpleRabbitListenerContainerFactory rabbitListenerContainerFactory(ConnectionFactory connections) {
			return factory(connections);
		}

		@Bean
		SimpleRabbitListenerContainerFactory batches(ConnectionFactory connections) {
			SimpleRabbitListenerContainerFactory factory = factory(connections);
			factory.setConsumerBatchEnabled(true);
			factory.setBatchListener(true);
			factory.setBatchSize(10);
			return factory;
		}

		@Bean
		DirectRabbitListenerContainerFactory direct(ConnectionFactory connections) {
			DirectRabbitListenerContainerFactory factory = new DirectRabbitListenerContainerFactory();
			factory.setConnectionFactory(connections);
			return factory;
		}

	}

	@Import(Factories.class)
	static class Listeners {

		private final Inbox inbox;

		Listeners(Inbox inbox) {
			this.inbox = inbox;
		}

		@RabbitListener(queues = "once")
		@DistributedLock(key = "once:#{#id.substring(5)}", mode = LockMode.CORRECTNESS, once = "forever")
		public void once(String id) {
			this.inbox.store(id);
			this.inbox.linger(id);
		}

		@RabbitListener(queues = "inner")
		@RabbitListener(queues = "direct", containerFactory = "direct")
		public void inner(String id) {
			this.inbox.storeOnce(id);
		}

		@RabbitListener(queues = "manual", ackMode = "MANUAL")
		@DistributedLock(key = "manual:#{#id.substring(7)}", mode = LockMode.CORRECTNESS, once = "forever")
		public void manual(String id, Channel channel, @Header(AmqpHeaders.DELIVERY_TAG) long tag) throws IOException {
			this.inbox.store(id);
			channel.basicAck(tag, false);
			this.inbox.linger(id);
		}

		@RabbitListener(queues = "batch", containerFactory = "batches")
		public void batch(List<String> ids) {
			ids.forEach(this.inbox::storeOnce);
		}

		@RabbitListener(queues = "manual-batch", containerFactory = "batches", ackMode = "MANUAL")
		public void manualBatch(List<Message> messages, Channel channel) throws IOException {
			for (Message message : messages) {
				this.inbox.storeOnce(new String(message.getBody(), StandardCharsets.UTF_8));
				channel.basicAck(message.getMessageProperties().getDeliveryTag(), false);
			}
		}

	}

	@Import(Factories.class)
	static class Returning {

		@RabbitListener(queues = "returning", ackMode = "MANUAL")
		@DistributedLock(key = "returning:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void on(String id, Channel channel, @Header(AmqpHeaders.DELIVERY_TAG) long tag) throws IOException {
			try {
				Inbox.runScript(id);
				channel.basicAck(tag, false);
			}
			catch (IllegalStateException ex) {
				channel.basicNack(tag, false, true);
			}
		}

	}

	static class Recovered {

		@RabbitListener(queues = "recovered")
		@RabbitListener(queues = "classic-recovered")
		void on(String id) {
			Inbox.runScript(id);
		}

	}

	static class Republishing extends RepublishMessageRecoverer {

		Republishing(RabbitTemplate rabbit) {
			super(rabbit, "", "dead");
		}

	}

	static class Scripts {

		@Bean

		static SimpleRabbitListenerContainerFactory own(ConnectionFactory connections) {
			SimpleRabbitListenerContainerFactory factory = factory(connections);
			// The standard handler with its own strategy, whose package depends on the
			// version
			Constructor<?> withStrategy = Stream
				.of(PrivateMember.RABBIT_ERROR_HANDLER.get(new SimpleMessageListenerContainer())
					.orElseThrow()
					.getClass()
					.getConstructors())
				.filter((constructor) -> constructor.getParameterCount() == 1)
				.findFirst()
				.orElseThrow();
			factory.setErrorHandler((ErrorHandler) BeanUtils.instantiateClass(withStrategy,
					mock(withStrategy.getParameterTypes()[0], (call) -> true)));
			return factory;
		}

		@Bean
		static SimpleRabbitListenerContainerFactory retry(ConnectionFactory connections) {
			SimpleRabbitListenerContainerFactory factory = factory(connections);
			factory.setAdviceChain((MethodInterceptor) (invocation) -> {
				try {
					return invocation.proceed();
				}
				catch (AmqpException ex) {
					throw new AmqpRejectAndDontRequeueException(ex);
				}
			});
			return factory;
		}

		@Bean
		static SimpleRabbitListenerContainerFactory transacted(ConnectionFactory connections) {
			SimpleRabbitListenerContainerFactory factory = factory(connections);
			factory.setChannelTransacted(true);
			factory.setDefaultRequeueRejected(false);
			return factory;
		}

		@RabbitListener(queues = "script")
		@RabbitListener(queues = "script-losing")
		@RabbitListener(queues = "script-catching")
		@RabbitListener(queues = "classic")
		@RabbitListener(queues = "script-own", containerFactory = "own")
		@RabbitListener(queues = "script-retry", containerFactory = "retry")
		@RabbitListener(queues = "script-transacted", containerFactory = "transacted")
		public void single(String id) {
			Inbox.runScript(id);
		}

		@RabbitListener(queues = "script-batch", containerFactory = "batches")
		public void batch(List<String> ids) {
			ids.forEach(Inbox::runScript);
		}

		@RabbitListener(queues = "script-both", ackMode = "MANUAL", containerFactory = "transacted")
		@RabbitListener(queues = "classic-manual", ackMode = "MANUAL")
		public void acknowledging(String id, Channel channel, @Header(AmqpHeaders.DELIVERY_TAG) long tag)
				throws IOException {
			Inbox.runScript(id);
			channel.basicAck(tag, false);
		}

		@RabbitListener(queues = "script-settling", ackMode = "MANUAL")
		@DistributedLock(key = "settling:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void settling(String id, Channel channel, @Header(AmqpHeaders.DELIVERY_TAG) long tag)
				throws IOException {
			boolean valid = true;
			try {
				Inbox.runScript(id);
			}
			catch (IllegalArgumentException ex) {
				valid = false;
				channel.basicNack(tag, false, false);
			}
			finally {
				if (valid) {
					channel.basicAck(tag, false);
				}
			}
		}

		@RabbitListener(queues = "script-manual", ackMode = "MANUAL")
		public void manual(String id, Channel channel, @Header(AmqpHeaders.DELIVERY_TAG) long tag) throws IOException {
			channel.basicReject(tag, false);
			Inbox.runScript(id);
		}

	}

	@Component
	static class Rewards {

		private final JdbcTemplate jdbc;

		Rewards(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		@RabbitListener(queues = "paid-orders")
		@DistributedLock(key = "rewards:#{#orderId}", mode = LockMode.CORRECTNESS, once = "forever")
		public void on(String customer, @Header(AmqpHeaders.MESSAGE_ID) String orderId) {
			this.jdbc.update("UPDATE customer SET points = points + 1 WHERE id = ?", customer);
		}

	}

}
