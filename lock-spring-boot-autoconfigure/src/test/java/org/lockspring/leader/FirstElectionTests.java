package org.lockspring.leader;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import jakarta.annotation.PostConstruct;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.leader.Instances.Journal;
import org.lockspring.leader.Instances.Scheduling;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;
import static org.lockspring.leader.Instances.election;

/** The first calls of an application run on the leader. */
@Tag("extended")
@Timeout(60)
class FirstElectionTests {

	private final Instances instances = new Instances();

	private final List<String> journal = this.instances.journal.entries;

	@AfterEach
	void close() {
		this.instances.close();
	}

	@ParameterizedTest
	@ValueSource(classes = { Ready.class, Refreshed.class, Runner.class, EarlyPhase.class, EarlyPhaseWithThread.class })
	void callAtStartupRunsOnTheFirstInstanceOnly(Class<?> caller) {
		this.instances.start(Job.class, caller);
		assertThat(this.journal).containsExactly("ran");
		this.instances.start(Job.class, caller);
		assertThat(this.journal).containsExactly("ran");
	}

	@Test
	void firstCallOfAnHourlyMethodRuns() {
		this.instances.start(Scheduling.class, Hourly.class);
		await().until(() -> this.journal.contains("ran"));
	}

	@Test
	void lazyBeanCanCallWhileItIsCreated() {
		this.instances.start("spring.main.lazy-initialization=true", Job.class, Initializing.class, LazyListener.class)
			.getBean(Initializing.class);
		assertThat(this.journal).contains("ran");
		await().until(() -> this.journal.contains("granted"));
	}

	/** The caller holds Spring's singleton lock, so the election cannot create a bean. */
	@Test
	@UsesServer("h2")
	void lazyBeanCanWaitForAnElectionWithTokens() {
		this.instances.start("spring.main.lazy-initialization=true", Database.class, Job.class, FencedJob.class,
				Initializing.class, CreatingEarly.class);
		assertThat(this.journal).containsExactly("ran");
	}

	@Test
	void callBeforeTheBeansExistIsSkippedAndReported() {
		ConfigurableApplicationContext context = this.instances.start("lock.on-mistake=warn", Job.class, Declared.class,
				Initializing.class);
		assertThat(this.journal).isEmpty();
		assertThat(LockMistakes.of(context).list()).singleElement().asString().contains("'jobs'", "@PostConstruct");
	}

	@Test
	void callWithoutAnElectionStopsTheStart() {
		assertThatException().isThrownBy(() -> this.instances.start(Job.class, Initializing.class))
			.withStackTraceContaining("the application has not started yet");
	}

	@Test
	void backgroundThreadMayAskBeforeTheStart() {
		this.instances.start(Declared.class, Polling.class);
		assertThat(this.journal).containsExactly("false");
	}

	@Test
	void callDoesNotRestartAStoppedElection() {
		ConfigurableApplicationContext context = this.instances.start(Job.class);
		election(context, "jobs").stop();
		context.getBean(Job.class).run();
		assertThat(this.journal).isEmpty();
		context.stop();
		context.start();
		context.getBean(Job.class).run();
		assertThat(this.journal).containsExactly("ran");
	}

	@Test
	void negativeTimeoutIsRefused() {
		assertThatException().isThrownBy(() -> this.instances.start("lock.leader.first-election-timeout=-1s"))
			.withStackTraceContaining("must be between 0s and 1h");
	}

	static class Job {

		@Autowired
		Journal journal;

		@LeaderOnly("jobs")
		public void run() {
			this.journal.add("ran");
		}

	}

	static class Hourly {

		@Autowired
		Journal journal;

		@Scheduled(fixedRate = 1, timeUnit = TimeUnit.HOURS)
		@LeaderOnly("jobs")
		public void run() {
			this.journal.add("ran");
		}

	}

	record Ready(Job job) {

		@EventListener(ApplicationReadyEvent.class)
		void run() {
			this.job.run();
		}

	}

	record Refreshed(Job job) {

		@EventListener(ContextRefreshedEvent.class)
		void run() {
			this.job.run();
		}

	}

	record Runner(Job job) implements ApplicationRunner {

		@Override
		public void run(ApplicationArguments arguments) {
			this.job.run();
		}

	}

	static class EarlyPhase implements SmartLifecycle {

		@Autowired
		Job job;

		@Override
		public void start() {
			this.job.run();
		}

		@Override
		public void stop() {
		}

		@Override
		public boolean isRunning() {
			return false;
		}

		@Override
		public int getPhase() {
			return 0;
		}

	}

	static class EarlyPhaseWithThread extends EarlyPhase {

		@Override
		public void start() {
			CompletableFuture.runAsync(this.job::run).join();
		}

	}

	static class CreatingEarly extends EarlyPhase {

		@Autowired
		ObjectProvider<Initializing> lazy;

		@Override
		public void start() {
			assertThat(this.lazy.getObject()).isNotNull();
		}

	}

	static class FencedJob {

		@LeaderOnly(value = "jobs", mode = LockMode.CORRECTNESS)
		public void run() {
		}

	}

	@ImportAutoConfiguration({ DataSourceAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class,
			TransactionAutoConfiguration.class, LockFencingAutoConfiguration.class })
	static class Database {

	}

	record Initializing(Job job) {

		@PostConstruct
		void run() {
			this.job.run();
		}

	}

	record LazyListener(Journal journal) {

		@EventListener(LeadershipGrantedEvent.class)
		void granted() {
			this.journal.add("granted");
		}

	}

	record Polling(LeaderElection election, Journal journal) {

		@PostConstruct
		void run() {
			this.journal.add(CompletableFuture.supplyAsync(() -> this.election.execute((lease) -> true).isPresent())
				.join()
				.toString());
		}

	}

	static class Declared {

		@Bean
		LeaderElection jobs(LockTemplate template, ApplicationEventPublisher events) {
			return new LeaderElection(LockRequest.of("jobs"), template, events);
		}

	}

}
