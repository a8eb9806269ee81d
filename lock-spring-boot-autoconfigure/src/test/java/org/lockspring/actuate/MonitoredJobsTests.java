package org.lockspring.actuate;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.actuate.internal.LocksEndpoint;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.autoconfigure.LockActuatorAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.leader.LeaderElection;
import org.lockspring.testing.LongTtl;

import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;
import static org.awaitility.Awaitility.await;

/** What the endpoint, the health and the metrics say about jobs and elections. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class MonitoredJobsTests {

	private static final SecurityContext USER = SecurityContext.NONE;

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, TransactionAutoConfiguration.class,
				LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class,
				LockActuatorAutoConfiguration.class))
		.withPropertyValues(LongTtl.PROPERTY, "lock.namespace=app", "lock.efficiency.backend=memory",
				"lock.correctness.backend=memory", "management.endpoints.web.exposure.include=locks")
		.withBean(SimpleMeterRegistry.class);

	@Test
	void countersExistBeforeTheFirstRun() {
		this.runner.withBean(Jobs.class)
			.run((context) -> assertThat(counts(context)).containsOnlyKeys("invoice:{id} committed",
					"invoice:{id} failed", "mail:{id} committed", "mail:{id} failed", "yearly committed",
					"yearly failed", "yearly missed"));
	}

	@Test
	void eachRunIsCountedOnceUnderItsDeclaredKey() {
		this.runner.withBean(Jobs.class).run((context) -> {
			Jobs jobs = context.getBean(Jobs.class);
			assertThatIOException().isThrownBy(() -> jobs.invoice(1, MonitoredJobsTests::fail));
			jobs.invoice(1, () -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly());
			assertThatIOException().isThrownBy(() -> jobs.mail(1, MonitoredJobsTests::fail));
			// The second call of each is a duplicate
			for (int id : List.of(2, 2, 3)) {
				jobs.invoice(id, MonitoredJobsTests::succeed);
				jobs.mail(id, MonitoredJobsTests::succeed);
			}
			assertThat(counts(context)).containsAllEntriesOf(Map.of("invoice:{id} failed", 2.0,
					"invoice:{id} committed", 2.0, "mail:{id} failed", 1.0, "mail:{id} committed", 2.0));
		});
	}

	@Test
	void jobThatNobodyCallsIsCountedAsMissed() {
		this.runner.withBean(Forgotten.class)
			.run((context) -> await().until(() -> counts(context).getOrDefault("forgotten missed", 0.0) > 0));
	}

	@Test
	void endpointListsFewRunsUnlessAskedForMore() {
		this.runner.withBean(Jobs.class).run((context) -> {
			for (int id = 0; id < 8; id++) {
				context.getBean(Jobs.class).invoice(id, MonitoredJobsTests::succeed);
			}
			LocksEndpoint endpoint = context.getBean(LocksEndpoint.class);
			Map<String, Object> brief = endpoint.locks(USER, null, null);
			assertThat(brief.get("runs")).asInstanceOf(LIST).hasSize(5);
			assertThat(brief).containsEntry("moreRuns", true).asString().doesNotContain("invoice");
			assertThat(endpoint.locks(USER, null, 100).get("runs")).asInstanceOf(LIST).hasSize(8);
			assertThat(endpoint.lock(USER, "invoice:3").get("runs")).asString().contains("key=invoice:3");
		});
	}

	@Test
	void endpointSendsNoFailingStatementWithoutTheTableOfRuns(CapturedOutput output) {
		this.runner
			.withPropertyValues("spring.datasource.url=jdbc:h2:mem:no-runs;TRACE_LEVEL_SYSTEM_OUT=2",
					"lock.tables.initialize=never")
			.run((context) -> {
				LocksEndpoint endpoint = context.getBean(LocksEndpoint.class);
				assertThat(endpoint.locks(USER, null, null)).doesNotContainKey("runs");
				assertThat(endpoint.lock(USER, "key")).isNull();
				assertThat(output).contains("/*SQL").doesNotContain("]: exception");
			});
	}

	@Test
	void instanceWithoutJobsShowsTheRunsOfOthers() {
		ApplicationContextRunner shared = this.runner.withPropertyValues("spring.datasource.url=jdbc:h2:mem:runs");
		shared.withPropertyValues("lock.tables.initialize=never").run((watching) -> {
			LocksEndpoint endpoint = watching.getBean(LocksEndpoint.class);
			assertThat(endpoint.locks(USER, null, null)).doesNotContainKey("runs");
			shared.withBean(Jobs.class).run((working) -> {
				working.getBean(Jobs.class).invoice(1, MonitoredJobsTests::succeed);
				assertThat(endpoint.locks(USER, null, null)).containsKey("runs");
			});
		});
	}

	@Test
	void followerIsNoWaitingCallerInTheHealth() {
		this.runner.run((context) -> {
			LockTemplate template = context.getBean(LockTemplate.class);
			List<LeaderElection> elections = IntStream.range(0, 2)
				.mapToObj((i) -> new LeaderElection(LockRequest.of("orders"), template, context))
				.toList();
			try {
				elections.forEach(LeaderElection::start);
				// The first wait of a follower is short
				await().until(() -> template.locks()
					.stream()
					.anyMatch((lock) -> lock.heldBy() != null && lock.remaining().toSeconds() > 1));
				assertThat(context.getBean(HealthIndicator.class).health().getDetails())
					.doesNotContainKey("longestWait");
			}
			finally {
				elections.forEach(LeaderElection::stop);
			}
		});
	}

	private static Map<String, Double> counts(ApplicationContext context) {
		return context.getBean(MeterRegistry.class)
			.find("lock.runs")
			.counters()
			.stream()
			.collect(Collectors.toMap(
					(counter) -> counter.getId().getTag("name") + " " + counter.getId().getTag("outcome"),
					Counter::count));
	}

	private static void succeed() {
	}

	private static void fail() throws IOException {
		throw new IOException();
	}

	interface Work {

		void run() throws IOException;

	}

	static class Jobs {

		@DistributedLock(key = "invoice:#{#id}", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		void invoice(int id, Work work) throws IOException {
			work.run();
		}

		@DistributedLock(key = "mail:#{#id}", mode = LockMode.CORRECTNESS, once = "forever", repeatFailed = false,
				onBusy = OnBusy.SKIP)
		void mail(int id, Work work) throws IOException {
			work.run();
		}

		@DistributedLock(key = "yearly", mode = LockMode.CORRECTNESS, once = "@yearly")
		void yearly() {
		}

	}

	static class Forgotten {

		@DistributedLock(key = "forgotten", mode = LockMode.CORRECTNESS, once = "* * * * * *")
		void everySecond() {
		}

	}

}
