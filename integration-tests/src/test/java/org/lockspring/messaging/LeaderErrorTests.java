package org.lockspring.messaging;

import java.util.List;
import java.util.concurrent.CountDownLatch;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockRequest;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.core.LockTemplate;
import org.lockspring.leader.LeaderElection;
import org.lockspring.leader.LeadershipGrantedEvent;
import org.lockspring.testing.UsesServer;

import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;

/** Which mistakes of a leader's jobs and listeners stop an application. */
@Tag("extended")
@UsesServer("h2")
class LeaderErrorTests {

	private final Shop shop = new Shop();

	@AfterEach
	void stop() {
		this.shop.close();
	}

	@Test
	void leaderWithoutSchedulingIsRefusedUntilItFollowsTheMessage() {
		assertThatException().isThrownBy(() -> start("", Jobs.class))
			.withStackTraceContaining("Jobs#scheduled: this instance has no scheduling")
			.withStackTraceContaining("Add @EnableScheduling")
			.withStackTraceContaining("lock.leader.excluded=name");
		start("lock.leader.excluded=name", Jobs.class);
		start("", Jobs.class, Scheduling.class);
	}

	@Test
	void onlyInstanceNeedsNoScheduling() {
		assertThat(ListenerContract.reports(start("lock.efficiency.backend=memory", Jobs.class)))
			.doesNotContain("leader-without-scheduling");
	}

	@Test
	void exclusionForAnotherServiceIsAWarning() {
		assertThat(ListenerContract.reports(start("lock.leader.excluded=billing", Jobs.class, Scheduling.class)))
			.contains("no election is named 'billing'", "[name]");
	}

	@Test
	void listenerWithoutElectionIsRefusedUntilItFollowsTheMessage() {
		assertThatException().isThrownBy(() -> start("", Listener.class))
			.withStackTraceContaining("new LeaderElection(LockRequest.of(\"name\"), locks, events)");
		CountDownLatch granted = start("", Listener.class, Election.class).getBean(Listener.class).granted;
		await().until(() -> granted.getCount() == 0);
	}

	/** Each test slice of Spring Boot sets the first property. */
	@ParameterizedTest
	@ValueSource(strings = { "spring.boot.enableautoconfiguration=false", "lock.leader.participation=never" })
	void listenerThatNeedsNoElectionHereIsAWarning(String property) {
		assertThat(ListenerContract.reports(start(property, Listener.class))).contains("listener-without-election");
	}

	private ConfigurableApplicationContext start(String property, Class<?>... beans) {
		return this.shop.startWithDefaults("", List.of(beans), property);
	}

	static class Jobs {

		@Scheduled(fixedRateString = "PT1H")
		@LeaderOnly("name")
		public void scheduled() {
		}

		@LeaderOnly("name")
		public void onDemand() {
		}

	}

	@EnableScheduling
	static class Scheduling {

	}

	static class Listener {

		private final CountDownLatch granted = new CountDownLatch(1);

		@EventListener(LeadershipGrantedEvent.class)
		void on() {
			this.granted.countDown();
		}

	}

	static class Election {

		@Bean
		static LeaderElection election(LockTemplate locks, ApplicationEventPublisher events) {
			return new LeaderElection(LockRequest.of("name"), locks, events);
		}

	}

}
