package org.lockspring.annotation;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.leader.LeaderElection;
import org.lockspring.leader.LeadershipGrantedEvent;
import org.lockspring.leader.LeadershipRevokedEvent;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Annotated methods run on the instance that leads. */
class LeaderOnlyTests {

	private final MemoryLockBackend store = new MemoryLockBackend();

	/** An instance. All instances share a store. */
	private ApplicationContextRunner instance(Class<?>... beans) {
		ApplicationContextRunner runner = new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class, LockAutoConfiguration.class,
					LockAnnotationAutoConfiguration.class))
			.withPropertyValues(LongTtl.PROPERTY)
			.withBean(MemoryLockBackend.class, () -> this.store);
		return runner.withUserConfiguration(beans);
	}

	private static LeaderElection election(ApplicationContext context) {
		return context.getBean(LeaderElection.class);
	}

	@Test
	void methodRunsOnTheLeaderOnlyAndFollowsItsEnd() {
		instance(Jobs.class).run((second) -> {
			await().until(election(second)::isLeader);
			election(second).stop();
			instance(Jobs.class).run((first) -> {
				await().until(election(first)::isLeader);
				election(second).start();
				assertThat(first.getBean(Jobs.class).text()).isEqualTo("ran");
				assertThat(second.getBean(Jobs.class).text()).isNull();
				assertThat(second.getBean(Jobs.class).optional()).isEmpty();
				second.getBean(Jobs.class).nothing();
				assertThat(second.getBean(Jobs.class).runs()).isEmpty();
			});
			// The other instance has been closed
			await().until(() -> "ran".equals(second.getBean(Jobs.class).text()));
			assertThat(second.getBean(Jobs.class).optional()).contains("ran");
			second.getBean(Jobs.class).nothing();
			assertThat(second.getBean(Jobs.class).runs()).containsExactly("text", "optional", "nothing");
		});
	}

	@Test
	void strictestModeAppliesAndTheMethodHasTheTokenOfTheLeader() {
		instance(Jobs.class, CorrectJob.class, Events.class).run((context) -> {
			await().until(election(context)::isLeader);
			long token = context.getBean(CorrectJob.class).token();
			assertThat(context.getBean(CorrectJob.class).token()).isEqualTo(token);
			Events events = context.getBean(Events.class);
			await().until(() -> !events.all.isEmpty());
			assertThat(events.all.get(0)).isInstanceOfSatisfying(LeadershipGrantedEvent.class, (granted) -> {
				assertThat(granted.name()).isEqualTo("jobs");
				assertThat(granted.fencingToken().value()).isEqualTo(token);
			});
			context.close();
			assertThat(events.all).last().isInstanceOf(LeadershipRevokedEvent.class);
		});
	}

	@Test
	void otherLocksOfTheMethodAreAcquiredOnTheLeader() {
		instance(LockedJob.class).run((context) -> {
			await().until(election(context)::isLeader);
			assertThat(context.getBean(LockedJob.class).isLocked()).isTrue();
		});
	}

	@Test
	void declaredElectionReplacesTheDefaultOne() {
		instance(Jobs.class, OwnElection.class).run((context) -> {
			assertThat(context).hasSingleBean(LeaderElection.class);
			await().until(() -> context.getBean(Jobs.class).text() != null);
		});
		instance(CorrectJob.class, OwnElection.class)
			.run((context) -> assertThat(Locks.refusal(context)).hasMessageContaining("CorrectJob#token")
				.hasMessageContaining("withMode(LockMode.CORRECTNESS)"));
	}

	/** Otherwise, it would keep all other instances from doing its work. */
	@Test
	void instanceWhoseListenerFailsGivesUpTheLeadership() {
		instance(Jobs.class, FailingListener.class).run((context) -> {
			List<String> log = context.getBean(FailingListener.class).log;
			await().until(() -> log.size() == 3);
			assertThat(log).containsExactly("granted", "revoked", "granted");
			await().until(election(context)::isLeader);
		});
	}

	@ParameterizedTest
	@ValueSource(classes = { ReturnsInt.class, ReturnsFuture.class, ReturnsMono.class, NamedByCall.class,
			FinalMethod.class, Unnamed.class })
	void definitionThatCannotWorkStopsTheApplication(Class<?> type) {
		instance(type).run((context) -> assertThat(Locks.refusal(context).getSubject())
			.startsWith("LeaderOnlyTests." + type.getSimpleName() + "#run("));
	}

	static class Jobs {

		private final List<String> runs = new CopyOnWriteArrayList<>();

		@LeaderOnly("jobs")
		public String text() {
			this.runs.add("text");
			return "ran";
		}

		@LeaderOnly("jobs")
		public Optional<String> optional() {
			this.runs.add("optional");
			return Optional.of("ran");
		}

		@LeaderOnly("jobs")
		public void nothing() {
			this.runs.add("nothing");
		}

		/** The field of a proxy is null. */
		List<String> runs() {
			return this.runs;
		}

	}

	static class CorrectJob {

		@LeaderOnly(value = "jobs", mode = LockMode.CORRECTNESS)
		public Long token() {
			return CurrentLock.fencingToken().value();
		}

	}

	static class LockedJob {

		@LeaderOnly("jobs")
		@DistributedLock("job")
		public Boolean isLocked() {
			return CurrentLock.isHeld("job") && CurrentLock.isHeld("leader:jobs");
		}

	}

	static class Events {

		private final List<Object> all = new CopyOnWriteArrayList<>();

		@EventListener({ LeadershipGrantedEvent.class, LeadershipRevokedEvent.class })
		void add(Object event) {
			this.all.add(event);
		}

	}

	static class FailingListener {

		private final List<String> log = new CopyOnWriteArrayList<>();

		@EventListener
		void begin(LeadershipGrantedEvent event) {
			this.log.add("granted");
			if (this.log.size() == 1) {
				throw new LockNotAcquiredException("Another lock is busy");
			}
		}

		@EventListener
		void end(LeadershipRevokedEvent event) {
			this.log.add("revoked");
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class OwnElection {

		@Bean
		LeaderElection jobs(LockTemplate template, ApplicationEventPublisher events) {
			return new LeaderElection(LockRequest.of("jobs"), template, events);
		}

	}

	static class ReturnsInt {

		@LeaderOnly("x")
		public int run() {
			return 1;
		}

	}

	static class ReturnsFuture {

		@LeaderOnly("x")
		public CompletableFuture<String> run() {
			return CompletableFuture.completedFuture("");
		}

	}

	static class ReturnsMono {

		@LeaderOnly("x")
		public Mono<String> run() {
			return Mono.empty();
		}

	}

	static class NamedByCall {

		@LeaderOnly("job:#{#id}")
		public void run(long id) {
		}

	}

	static class FinalMethod {

		@LeaderOnly("x")
		public final void run() {
		}

	}

	static class Unnamed {

		@LeaderOnly("")
		public void run() {
		}

	}

}
