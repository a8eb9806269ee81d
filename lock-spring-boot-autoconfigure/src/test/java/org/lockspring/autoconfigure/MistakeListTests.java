package org.lockspring.autoconfigure;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.internal.report.StartCheck;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/** One failed start names every mistake. */
@Tag("extended")
class MistakeListTests {

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
				LockFencingAutoConfiguration.class))
		.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory");

	@Test
	void propertiesAndAnnotationsAreListedTogetherWithTheNamesFirst() {
		this.application.withBean(Orders.class)
			.withBean(Payments.class)
			.withBean(Exports.class)
			.withPropertyValues("lock.ttl=10000", "lock.tll=5s", "lock.redis.fence-retention=0",
					"lock.redisson.enabled=false", "lock.namespace=shop # old")
			.run((context) -> {
				InvalidLockDefinitionException failure = (InvalidLockDefinitionException) context.getStartupFailure();
				List<String> subjects = subjects(failure.getProblem());
				assertThat(subjects.subList(0, 2)).containsExactlyInAnyOrder("lock.tll", "lock.redisson.enabled");
				assertThat(subjects.subList(2, subjects.size())).containsExactlyInAnyOrder("lock.ttl",
						"lock.redis.fence-retention", "lock.namespace", "Orders#ship(String) key",
						"Orders#ship(String) ttl", "Orders#ship(String) waitTime", "Payments#pay(String)",
						"Payments#refund(String)", "Exports#all()", "Exports#hidden()");
				assertThat(subjects(failure.getRemedy())).isEqualTo(subjects);
				assertThat(failure.getProblem()).startsWith("12 mistakes");
			});
	}

	@Test
	void misspelledNameIsShownBeforeTheFailureOfABean() {
		AtomicReference<ConfigurableApplicationContext> failed = new AtomicReference<>();
		this.application.withInitializer(failed::set)
			.withPropertyValues("lock.efficiency.backend=redlock", "lock.redlock.node=redis://localhost:1")
			.run((context) -> {
				FailureAnalysis analysis = new InvalidLockDefinitionFailureAnalyzer(failed.get().getBeanFactory(),
						failed.get().getEnvironment())
					.analyze(context.getStartupFailure());
				assertThat(subjects(analysis.getDescription())).containsExactly("lock.redlock.node",
						"lock.efficiency.backend");
				assertThat(analysis.getAction()).contains("1. lock.redlock.node: Write lock.redlock.nodes");
			});
	}

	@Test
	void startWithAMistakeChangesNothingAndKeepsAnyOtherFailure() {
		List<String> steps = new ArrayList<>();
		RuntimeException effect = new IllegalStateException("effect");
		ApplicationContextRunner stepping = this.application.withBean("step", StartCheck.class,
				() -> (mistakes) -> mistakes.ifNone(() -> steps.add("taken")));
		ApplicationContextRunner broken = stepping.withBean("broken", StartCheck.class, () -> (mistakes) -> {
			throw effect;
		});
		broken.withPropertyValues("lock.tll=5s")
			.run((context) -> assertThat(context).getFailure()
				.hasMessageStartingWith("lock.tll: ")
				.hasSuppressedException(effect));
		broken.run((context) -> assertThat(context).getFailure().isSameAs(effect));
		assertThat(steps).isEmpty();
		stepping.run((context) -> assertThat(steps).containsExactly("taken"));
	}

	private static List<String> subjects(String list) {
		return Pattern.compile("(?m)^\\d+\\. (?:MistakeListTests\\.)?(.*?): ")
			.matcher(list)
			.results()
			.map((item) -> item.group(1))
			.toList();
	}

	static class Orders {

		@DistributedLock(key = "order:{id}", ttl = "30000", waitTime = "5000")
		public void ship(String id) {
		}

	}

	static class Payments {

		@DistributedLock("pay:#{#id}")
		public void pay(String id) {
		}

		@DistributedLock("refund:#{#id}")
		public void refund(String id) {
		}

		public void correct(String id) {
			refund(id);
			pay(id);
		}

	}

	static class Exports {

		@DistributedLock("export")
		public Stream<String> all() {
			return Stream.empty();
		}

		@DistributedLock("hidden")
		public final void hidden() {
		}

	}

}
