package org.lockspring.leader;

import java.util.List;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.leader.Instances.Journal;
import org.lockspring.leader.Instances.Scheduling;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.lockspring.leader.Instances.election;

/** An instance only stands where it can do the work. */
@Tag("extended")
@Timeout(60)
class CandidacyTests {

	private final Instances instances = new Instances();

	private final List<String> journal = this.instances.journal.entries;

	@AfterEach
	void close() {
		this.instances.close();
	}

	/** Return whether an instance keeps a later one from leading. */
	private boolean stands(String properties, Class<?>... beans) {
		ConfigurableApplicationContext first = this.instances.start(properties, beans);
		LeaderElection election = election(first, "jobs");
		if (ReflectionTestUtils.getField(election, "campaign") != null) {
			await().until(election::isLeader);
		}
		return election(this.instances.start(Unscheduled.class), "jobs").execute((lease) -> true).isEmpty();
	}

	@Test
	void workerRunsTheJobAlthoughAWebInstanceStartedFirst() {
		ConfigurableApplicationContext web = this.instances.start(Job.class);
		this.instances.start(Scheduling.class, Job.class);
		await().until(() -> this.journal.contains("ran"));
		web.getBean(Job.class).run();
		assertThat(this.journal).containsExactly("ran");
	}

	@Test
	void disabledCronDoesNotStand() {
		assertThat(stands("job.cron=-", Scheduling.class, Cron.class)).isFalse();
	}

	@Test
	void oneEnabledScheduleIsEnough() {
		assertThat(stands("job.cron=-", Scheduling.class, Cron.class, Job.class)).isTrue();
	}

	@Test
	void scheduleThatIsNotUsedNeedsNoProperties() {
		assertThat(stands("", Cron.class)).isFalse();
	}

	@ParameterizedTest
	@ValueSource(classes = { Unscheduled.class, Listener.class, AlsoListener.class })
	void instanceWithOtherWorkStands(Class<?> other) {
		assertThat(stands("job.cron=-", Scheduling.class, Cron.class, other)).isTrue();
	}

	@Test
	void listenerOfAnotherElectionIsNoWork() {
		assertThat(stands("", Job.class, OtherElection.class)).isFalse();
	}

	@Test
	void electionThatIsDeclaredForItsTtlDoesNotStand() {
		assertThat(stands("", Job.class, FirstElectionTests.Declared.class)).isFalse();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void electionThatIsInjectedStands(boolean lazy) {
		assertThat(stands("job.cron=- spring.main.lazy-initialization=" + lazy, Scheduling.class, Cron.class,
				FirstElectionTests.Declared.class, Injecting.class))
			.isTrue();
	}

	@Test
	void participationOverridesTheLackOfScheduling() {
		assertThat(stands("lock.leader.participation=always", Job.class)).isTrue();
	}

	@Test
	void callByHandRunsUnlessAnotherInstanceLeads() {
		List<ConfigurableApplicationContext> webs = List.of(this.instances.start(Job.class),
				this.instances.start(Job.class));
		webs.get(0).getBean(Job.class).run();
		assertThat(this.journal).containsExactly("ran");
		election(webs.get(0), "jobs").execute((lease) -> {
			webs.get(1).getBean(Job.class).run();
			return true;
		});
		assertThat(this.journal).containsExactly("ran");
	}

	@ParameterizedTest
	@ValueSource(strings = { "lock.leader.participation=never", "lock.leader.excluded=jobs,",
			"lock.leader.participation=always lock.leader.excluded=jobs" })
	void instanceThatStaysOutSkipsEveryCall(String properties) {
		ConfigurableApplicationContext context = this.instances.start(properties, Unscheduled.class, Listener.class,
				FirstElectionTests.Declared.class);
		context.start();
		assertThat(context.getBean(Unscheduled.class).run()).isNull();
		assertThat(this.instances.start(Unscheduled.class).getBean(Unscheduled.class).run()).isEqualTo("ran");
	}

	@Test
	void exclusionLeavesOtherElectionsAlone() {
		assertThat(stands("lock.leader.excluded=reports", Unscheduled.class, OtherElection.class)).isTrue();
	}

	static class Job {

		@Autowired
		Journal journal;

		@Scheduled(fixedRate = 1, timeUnit = TimeUnit.HOURS)
		@LeaderOnly("jobs")
		public void run() {
			this.journal.add("ran");
		}

	}

	static class Cron {

		@Scheduled(cron = "${job.cron}")
		@LeaderOnly("jobs")
		public void run() {
		}

	}

	static class AlsoListener {

		@Scheduled(cron = "-")
		@EventListener(ContextClosedEvent.class)
		@LeaderOnly("jobs")
		public void run() {
		}

	}

	static class Unscheduled {

		@LeaderOnly("jobs")
		public String run() {
			return "ran";
		}

	}

	static class Listener {

		@EventListener(condition = "#event.name() == 'jobs'")
		void granted(LeadershipGrantedEvent event) {
		}

	}

	static class OtherElection {

		@LeaderOnly("reports")
		public void run() {
		}

		@EventListener(condition = "#event.name() == 'reports'")
		public void granted(LeadershipGrantedEvent event) {
		}

	}

	record Injecting(LeaderElection election) {

	}

}
