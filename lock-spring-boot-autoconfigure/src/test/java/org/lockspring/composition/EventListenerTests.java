package org.lockspring.composition;

import java.util.List;

import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.testing.UsesServer;

import org.springframework.context.event.EventListener;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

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
				listeners.afterCommit(() -> wallets.add(1));
			}
			assertThat(wallets.balance()).isEqualTo(103);
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@Test
	void listenerWhoseCallerHasMoreToDoThrows() {
		Wallets.application("memory", Listeners.class).run((context) -> {
			Listeners listeners = context.getBean(Listeners.class);
			for (Runnable call : List.<Runnable>of(() -> listeners.manual(null), listeners::replying,
					() -> listeners.beforeCommit("event"), () -> listeners.synchronous("event"))) {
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
			assertThatExceptionOfType(WorkAlreadyDoneException.class)
				.isThrownBy(() -> listeners.kafka(listeners::replying))
				.matches(WorkAlreadyDoneException::isFromInnerCall);
		});
	}

	@Test
	void skippingABusyEventIsAMistake() {
		Wallets.application("memory", Skipping.class)
			.run((context) -> assertThat(Wallets.reports(context)).hasSize(2)
				.allSatisfy((report) -> assertThat(report).contains("Skipping#", "can be lost", "Remove onBusy")));
	}

	static class Listeners {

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
