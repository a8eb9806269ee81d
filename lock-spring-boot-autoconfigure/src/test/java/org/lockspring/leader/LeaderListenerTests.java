package org.lockspring.leader;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockRequest;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.core.LockTemplate;
import org.lockspring.leader.Instances.Journal;
import org.lockspring.testing.LockMistakes;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.core.annotation.Order;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;
import static org.lockspring.leader.Instances.election;

/** Listeners do the work of the leader side by side. */
@Timeout(60)
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class LeaderListenerTests {

	private final Instances instances = new Instances();

	private final List<String> journal = this.instances.journal.entries;

	@AfterEach
	void close() {
		this.instances.close();
	}

	private void awaitEntries(String... entries) {
		await().untilAsserted(() -> assertThat(this.journal).contains(entries));
	}

	private static void work(Journal journal, String name) {
		journal.add(name + " begins");
		try {
			new CountDownLatch(1).await();
		}
		catch (InterruptedException ex) {
			journal.add(name + " ends");
			throw new IllegalStateException(ex);
		}
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void everyKindOfListenerRunsOnceAndIsInterruptedBeforeTheRevokedEvent(boolean lazy, CapturedOutput output) {
		ConfigurableApplicationContext context = this.instances.start("spring.main.lazy-initialization=" + lazy,
				Elected.class, Working.class, Lambda.class, ListenerBean.class, Revoked.class);
		awaitEntries("method begins", "lambda begins", "bean begins");
		context.publishEvent("unrelated");
		election(context, "jobs").stop();
		assertThat(this.journal).hasSize(7).contains("method ends", "lambda ends", "bean ends").endsWith("revoked");
		assertThat(output).doesNotContain("InterruptedException", "cannot lead");
	}

	@Test
	void listenerOfTwoElectionsIsInterruptedOnlyWhereTheLeadershipEnds() {
		ConfigurableApplicationContext context = this.instances.start(Elected.class, BothElections.class);
		awaitEntries("jobs begins", "reports begins");
		election(context, "reports").stop();
		assertThat(this.journal).hasSize(3).endsWith("reports ends");
	}

	@Test
	void shortListenersKeepTheirOrderAndHaveTheLease() {
		this.instances.start(Elected.class, InOrder.class);
		await().until(() -> this.journal.size() == 3);
		assertThat(this.journal).containsExactly("first true", "second", "third");
	}

	@Test
	void exceptionEndsTheOtherListenersAndTheLeadership(CapturedOutput output) {
		this.instances.start(Elected.class, Working.class, Failing.class, Revoked.class);
		await().until(() -> this.journal.size() >= 4);
		assertThat(this.journal).startsWith("method begins", "method ends", "revoked", "method begins");
		assertThat(output).contains("cannot lead 'jobs'", "listener is broken");
	}

	@Test
	void errorHandlerOfTheApplicationReceivesTheException() {
		ConfigurableApplicationContext context = this.instances.start(Elected.class, Failing.class, Handling.class,
				Revoked.class, InOrder.class);
		awaitEntries("handled: listener is broken", "third");
		assertThat(election(context, "jobs").isLeader()).isTrue();
		assertThat(this.journal).doesNotContain("revoked");
	}

	@Test
	void executorOfTheMulticasterRunsTheListenerWhichIsStillInterrupted() {
		ConfigurableApplicationContext context = this.instances.start(Elected.class, Executing.class, OnThread.class);
		awaitEntries("events begins");
		election(context, "jobs").stop();
		assertThat(this.journal).containsExactly("events begins", "events ends");
	}

	@Test
	void asyncListenerRunsOnItsExecutor() {
		ConfigurableApplicationContext context = this.instances.start(Elected.class, AsyncExecutor.class,
				AsyncListener.class);
		awaitEntries("async begins");
		election(context, "jobs").stop();
		awaitEntries("async ends");
	}

	@Test
	void listenerThatIgnoresTheInterruptDoesNotHoldBackTheRevokedEvent() {
		ConfigurableApplicationContext context = this.instances.start("lock.ttl=4s", Elected.class, Stubborn.class);
		awaitEntries("begins");
		election(context, "jobs").stop();
		assertThat(this.journal).endsWith("ends");
	}

	@Test
	void listenerCanStopItsElection() {
		this.instances.start(Elected.class, Stopping.class, Revoked.class);
		awaitEntries("revoked");
		assertThat(this.journal).containsExactly("stopped", "revoked");
	}

	@Test
	void eventThatATestPublishesIsDeliveredOnItsThread() {
		this.instances.start("lock.leader.participation=never", Elected.class, InOrder.class)
			.publishEvent(new LeadershipGrantedEvent("jobs", null));
		assertThat(this.journal).containsExactly("first false", "second", "third");
	}

	@ParameterizedTest
	@ValueSource(classes = { Working.class, Revoked.class, Lambda.class, ListenerBean.class })
	void listenerWithoutAnyElectionIsReported(Class<?> listener) {
		assertThatException().isThrownBy(() -> this.instances.start(listener))
			.withStackTraceContaining("the application has no election");
		this.instances.start("lock.intended.listener-without-election=*", listener);
	}

	@Test
	void conditionThatMatchesNoElectionIsReported() {
		ConfigurableApplicationContext context = this.instances.start("lock.on-mistake=warn", Elected.class,
				Misspelled.class);
		assertThat(LockMistakes.of(context).list()).singleElement()
			.asString()
			.contains("LeaderListenerTests.Misspelled#granted", "#event.name() == 'job'", "[jobs]");
	}

	@Test
	void conditionThatCanChangeIsNotReported() {
		assertThat(LockMistakes.of(this.instances.start(Elected.class, Changing.class)).list()).isEmpty();
	}

	@Test
	void listenerOfAllEventsIsNotReported() {
		assertThat(LockMistakes.of(this.instances.start(Everything.class)).list()).isEmpty();
	}

	@Test
	void electionThatIsNoBeanCounts() {
		LeaderElection election = this.instances.start(Owner.class, Working.class, ListenerBean.class)
			.getBean(Owner.class).election;
		election.start();
		awaitEntries("method begins", "bean begins");
		election.stop();
	}

	static class Elected {

		@LeaderOnly("jobs")
		public void run() {
		}

	}

	record Working(Journal journal) {

		@Order(1)
		@EventListener(LeadershipGrantedEvent.class)
		void granted() {
			work(this.journal, "method");
		}

	}

	static class Lambda {

		@Bean
		ApplicationListener<PayloadApplicationEvent<LeadershipGrantedEvent>> lambda(Journal journal) {
			return (event) -> work(journal, "lambda");
		}

	}

	record ListenerBean(
			Journal journal) implements ApplicationListener<PayloadApplicationEvent<LeadershipGrantedEvent>> {

		@Override
		public void onApplicationEvent(PayloadApplicationEvent<LeadershipGrantedEvent> event) {
			work(this.journal, "bean");
		}

	}

	record Revoked(Journal journal) {

		@EventListener(LeadershipRevokedEvent.class)
		void revoked() {
			this.journal.add("revoked");
		}

	}

	static class BothElections {

		@Autowired
		Journal journal;

		@LeaderOnly("reports")
		public void run() {
		}

		@EventListener
		public void granted(LeadershipGrantedEvent event) {
			work(this.journal, event.name());
		}

	}

	record InOrder(Journal journal) {

		@Order(30)
		@EventListener(LeadershipGrantedEvent.class)
		void third() {
			this.journal.add("third");
		}

		@Order(10)
		@EventListener(LeadershipGrantedEvent.class)
		void first() {
			this.journal.add("first " + CurrentLock.isHeld("leader:jobs"));
		}

		@Order(20)
		@EventListener(LeadershipGrantedEvent.class)
		void second() {
			this.journal.add("second");
		}

	}

	static class Failing {

		@Order(2)
		@EventListener(LeadershipGrantedEvent.class)
		void granted() {
			throw new IllegalStateException("listener is broken");
		}

	}

	static class Handling {

		@Bean
		SimpleApplicationEventMulticaster applicationEventMulticaster(Journal journal) {
			SimpleApplicationEventMulticaster multicaster = new SimpleApplicationEventMulticaster();
			multicaster.setErrorHandler((ex) -> journal.add("handled: " + ex.getMessage()));
			return multicaster;
		}

	}

	static class Executing {

		@Bean
		SimpleApplicationEventMulticaster applicationEventMulticaster() {
			SimpleApplicationEventMulticaster multicaster = new SimpleApplicationEventMulticaster();
			multicaster.setTaskExecutor((task) -> new Thread(task, "events").start());
			return multicaster;
		}

	}

	record OnThread(Journal journal) {

		@EventListener(LeadershipGrantedEvent.class)
		void granted() {
			work(this.journal, Thread.currentThread().getName());
		}

	}

	@EnableAsync
	static class AsyncExecutor {

		@Bean
		SimpleAsyncTaskExecutor taskExecutor() {
			return new SimpleAsyncTaskExecutor((task) -> new Thread(task, "async"));
		}

	}

	static class AsyncListener {

		@Autowired
		Journal journal;

		@Async
		@LeaderOnly(value = "jobs", interrupt = true)
		@EventListener(LeadershipGrantedEvent.class)
		public void granted() {
			work(this.journal, Thread.currentThread().getName());
		}

	}

	static class Stubborn {

		private final Semaphore closed = new Semaphore(0);

		@Autowired
		Journal journal;

		@EventListener(LeadershipGrantedEvent.class)
		void granted() {
			this.journal.add("begins");
			this.closed.acquireUninterruptibly();
			this.journal.add("ends");
		}

		@EventListener(LeadershipRevokedEvent.class)
		void revoked() {
			this.closed.release();
		}

	}

	record Stopping(ObjectProvider<LeaderElection> election, Journal journal) {

		@EventListener(LeadershipGrantedEvent.class)
		void granted() {
			this.election.getObject().stop();
			this.journal.add("stopped");
		}

	}

	static class Misspelled {

		@EventListener(condition = "#event.name() == 'job'")
		void granted(LeadershipGrantedEvent event) {
		}

		@EventListener(condition = "#event.name.startsWith('job')")
		void revoked(LeadershipRevokedEvent event) {
		}

	}

	static class Changing {

		@EventListener(condition = "#event.fencingToken() != null")
		void token(LeadershipGrantedEvent event) {
		}

		@EventListener(condition = "@environment.containsProperty('later') and #event.name() == 'jobs'")
		void bean(LeadershipGrantedEvent event) {
		}

	}

	static class Everything {

		@EventListener
		void any(Object event) {
		}

	}

	static class Owner {

		final LeaderElection election;

		Owner(LockTemplate template, ApplicationEventPublisher events) {
			this.election = new LeaderElection(LockRequest.of("jobs"), template, events);
		}

	}

}
