package org.lockspring.composition;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import com.rabbitmq.client.Channel;
import org.junit.jupiter.api.Test;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;

import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.context.event.EventListener;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.messaging.handler.annotation.MessageMapping;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** Which listeners return normally if their work is done. */
@UsesServer("h2")
class EventListenerTests {

	@Test
	void listenerThatAcknowledgesByReturningSkipsADuplicate() {
		Wallets.application("memory", Listeners.class).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			Listeners listeners = context.getBean(Listeners.class);
			for (int i = 0; i < 2; i++) {
				listeners.kafka(() -> wallets.add(1));
				listeners.handler(() -> wallets.add(1));
				listeners.rabbit(() -> wallets.add(1));
				listeners.jms(() -> wallets.add(1));
				listeners.afterCommit(() -> wallets.add(1));
			}
			assertThat(wallets.balance()).isEqualTo(105);
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@Test
	void listenerWhoseCallerHasMoreToDoThrows() {
		Wallets.application("memory", Listeners.class).run((context) -> {
			Listeners listeners = context.getBean(Listeners.class);
			for (Runnable call : List.<Runnable>of(() -> listeners.manual(null), listeners::replying,
					() -> listeners.channel(null), listeners::request, () -> listeners.beforeCommit("event"),
					() -> listeners.synchronous("event"))) {
				call.run();
				assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(call::run);
			}
		});
	}

	@Test
	void duplicateOfAnInnerCallFailsTheListener() {
		Wallets.application("memory", Listeners.class).run((context) -> {
			Listeners listeners = context.getBean(Listeners.class);
			listeners.replying();
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> listeners.kafka(listeners::replying))
				.withMessageContaining("inner-duplicate");
		});
	}

	@Test
	void onlyAnAsynchronousListenerCannotHaveOnceWithSkip() {
		Wallets.application("memory", Skipping.class)
			.withPropertyValues("lock.on-mistake=warn")
			.run((context) -> assertThat(Wallets.reports(context)).satisfiesExactlyInAnyOrder(
					(report) -> assertThat(report).contains("Skipping#modulith", "can be lost", "Remove onBusy"),
					(report) -> assertThat(report).contains("Skipping#jms", "Remove @Async and onBusy")));
	}

	@Test
	void listenerThatTheStarterCannotGuardIsReported() {
		Wallets.application("memory", Unguarded.class).withPropertyValues("lock.on-mistake=warn").run((context) -> {
			assertThat(Wallets.reports(context)).satisfiesExactlyInAnyOrder(
					(report) -> assertThat(report).contains("Unguarded#once", "@EventListenerTests.QueueListener",
							"acknowledge a message after"),
					(report) -> assertThat(report).contains("Unguarded#skipping", "Do not use onBusy"),
					(report) -> assertThat(report).contains("Unguarded#detached", "Remove @Async"));
			Unguarded listeners = context.getBean(Unguarded.class);
			listeners.once();
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(listeners::once);
			Map.<String, Runnable>of("late", listeners::late, "plain", listeners::plain).forEach((key, listener) -> {
				context.getBean(LockTemplate.class)
					.execute(LockRequest.of(key),
							(lease) -> assertThatThrownBy(CompletableFuture.runAsync(listener)::join)
								.hasCauseInstanceOf(LockNotAcquiredException.class));
				assertThat(Wallets.reports(context)).last()
					.asString()
					.contains("Unguarded#" + key, "not come from a guarded container");
			});
		});
	}

	@MessageMapping
	@Retention(RetentionPolicy.RUNTIME)
	@interface QueueListener {

	}

	@JmsListener(destination = "events")
	@Retention(RetentionPolicy.RUNTIME)
	@interface EventsListener {

	}

	static class Unguarded {

		@QueueListener
		@DistributedLock(key = "once", mode = LockMode.CORRECTNESS, once = "forever")
		void once() {
		}

		@QueueListener
		@DistributedLock(key = "skipping", onBusy = OnBusy.SKIP)
		void skipping() {
		}

		@QueueListener
		@DistributedLock("plain")
		void plain() {
		}

		@Async
		@RabbitListener(queues = "events")
		@DistributedLock("detached")
		void detached() {
		}

		@RabbitListener(queues = "events")
		@DistributedLock("late")
		void late() {
		}

	}

	static class Listeners {

		@RabbitListener(queues = "events")
		@RabbitListener(queues = "others")
		@DistributedLock(key = "rabbit", mode = LockMode.CORRECTNESS, once = "forever")
		void rabbit(Runnable work) {
			work.run();
		}

		@EventsListener
		@DistributedLock(key = "jms", mode = LockMode.CORRECTNESS, once = "forever")
		void jms(Runnable work) {
			work.run();
		}

		@RabbitListener(queues = "events")
		@DistributedLock(key = "by-hand", mode = LockMode.CORRECTNESS, once = "forever")
		void channel(Channel channel) {
		}

		@MessageMapping("/chat")
		@DistributedLock(key = "request", mode = LockMode.CORRECTNESS, once = "forever")
		void request() {
		}

		@KafkaListener(topics = "events")
		@DistributedLock(key = "kafka", mode = LockMode.CORRECTNESS, once = "forever")
		void kafka(Runnable work) {
			work.run();
		}

		@KafkaHandler
		@DistributedLock(key = "handler", mode = LockMode.CORRECTNESS, once = "forever")
		void handler(Runnable work) {
			work.run();
		}

		@TransactionalEventListener
		@DistributedLock(key = "after", mode = LockMode.CORRECTNESS, once = "forever")
		void afterCommit(Runnable work) {
			work.run();
		}

		@KafkaListener(topics = "events")
		@DistributedLock(key = "manual", mode = LockMode.CORRECTNESS, once = "forever")
		void manual(Acknowledgment acknowledgment) {
		}

		@KafkaListener(topics = "events")
		@DistributedLock(key = "replying", mode = LockMode.CORRECTNESS, once = "forever")
		String replying() {
			return "reply";
		}

		@TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
		@DistributedLock(key = "before", mode = LockMode.CORRECTNESS, once = "forever")
		void beforeCommit(String event) {
		}

		@EventListener
		@DistributedLock(key = "synchronous", mode = LockMode.CORRECTNESS, once = "forever")
		void synchronous(String event) {
		}

	}

	static class Skipping {

		@RabbitListener(queues = "events")
		@DistributedLock(key = "rabbit", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		void rabbit(String event) {
		}

		@Async
		@JmsListener(destination = "events")
		@DistributedLock(key = "jms", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		void jms(String event) {
		}

		@KafkaListener(topics = "events")
		@DistributedLock(key = "kafka", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		void kafka(String event) {
		}

		@ApplicationModuleListener
		@DistributedLock(key = "modulith", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		void modulith(String event) {
		}

	}

}
