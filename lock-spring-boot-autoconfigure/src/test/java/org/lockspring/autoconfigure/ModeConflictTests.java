package org.lockspring.autoconfigure;

import java.util.UUID;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.lockspring.LockMode.CORRECTNESS;
import static org.lockspring.LockMode.EFFICIENCY;

/** One key in both modes, while the modes have different backends. */
@Tag("extended")
@UsesServer("h2")
class ModeConflictTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, LockAutoConfiguration.class,
				LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class))
		.withPropertyValues("spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID(), "lock.efficiency.backend=memory",
				"lock.correctness.backend=jdbc");

	private static void lock(ApplicationContext context, String key, LockMode mode) {
		context.getBean(LockTemplate.class).execute(LockRequest.of(key).withMode(mode), (lease) -> null);
	}

	private ApplicationContextRunner warning() {
		return this.runner.withPropertyValues("lock.on-mistake=warn");
	}

	@Test
	void annotationsStopTheStart() {
		this.runner.withBean(Orders.class)
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("Use mode = CORRECTNESS here too"));
	}

	@Test
	void idsThatAreEqualByChanceAreAWarning() {
		this.runner.withBean(Unrelated.class).run((context) -> {
			context.getBean(Unrelated.class).book("42");
			context.getBean(Unrelated.class).run("42");
			assertThat(LockMistakes.of(context).listWithSuspected().toString()).contains("key-in-two-stores");
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void annotationsAreReportedAtStartupAndNotAgainByTheirCalls(String backend) {
		warning().withPropertyValues("lock.correctness.backend=" + backend).withBean(Orders.class).run((context) -> {
			assertThat(ReportedMistakes.of(context)).singleElement()
				.asString()
				.contains("Orders#cancel: the key 'order:{orderId}'", "in 'memory'", "in '" + backend + "'",
						"Orders#ship does", "add 'order:*' to");
			context.getBean(Orders.class).ship(1);
			context.getBean(Orders.class).cancel(1);
			assertThat(ReportedMistakes.of(context)).hasSize(1);
		});
	}

	@Test
	void constantKeysAndElementsOfListsAreCompared() {
		warning().withBean(Accounts.class)
			.run((context) -> assertThat(ReportedMistakes.of(context)).hasSize(2)
				.anyMatch((report) -> report.contains("Accounts#preview: the key 'closing'"))
				.anyMatch((report) -> report.contains("Accounts#deposit: the key 'account:{id}'")));
	}

	@Test
	void differentKeysAreNotReported() {
		this.runner.withBean(Unrelated.class).run((context) -> assertThat(ReportedMistakes.of(context)).isEmpty());
	}

	@Test
	void oneBackendForBothModesIsNotReported() {
		this.runner.withPropertyValues("lock.efficiency.backend=jdbc").withBean(Orders.class).run((context) -> {
			lock(context, "k", EFFICIENCY);
			lock(context, "k", CORRECTNESS);
			assertThat(ReportedMistakes.of(context)).isEmpty();
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void templateIsReportedOnceWithoutItsArguments(String backend) {
		warning().withPropertyValues("lock.correctness.backend=" + backend).run((context) -> {
			lock(context, "user:ann", EFFICIENCY);
			lock(context, "user:bob", CORRECTNESS);
			assertThat(ReportedMistakes.of(context)).isEmpty();
			lock(context, "user:ann", CORRECTNESS);
			lock(context, "user:bob", EFFICIENCY);
			assertThat(ReportedMistakes.of(context)).singleElement()
				.asString()
				.startsWith("LockTemplate: a key that begins with 'user:'")
				.doesNotContain("ann", "bob");
		});
	}

	@Test
	void keysWithTheSameHashAreDifferent() {
		this.runner.run((context) -> {
			lock(context, "Aa", EFFICIENCY);
			lock(context, "BB", CORRECTNESS);
			assertThat(ReportedMistakes.of(context)).isEmpty();
		});
	}

	@Test
	void failureAffectsOnlyTheLaterModeAndReleasesItsLock() {
		this.runner.run((context) -> {
			for (int call = 0; call < 2; call++) {
				lock(context, "k", CORRECTNESS);
				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(() -> lock(context, "k", EFFICIENCY));
			}
		});
	}

	@Test
	void intentionCanBeStated() {
		this.runner.withPropertyValues("lock.intended.key-in-two-stores=order:*")
			.withBean(Orders.class)
			.run((context) -> {
				lock(context, "order:1", EFFICIENCY);
				lock(context, "order:1", CORRECTNESS);
				assertThat(ReportedMistakes.of(context)).isEmpty();
			});
	}

	static class Orders {

		@DistributedLock(key = "'order:' + #id", mode = CORRECTNESS)
		public void ship(long id) {
		}

		@DistributedLock("order:#{#orderId}")
		public void cancel(long orderId) {
		}

	}

	static class Accounts {

		@DistributedLock(key = "{'account:' + #from, 'account:' + #to}", mode = CORRECTNESS)
		public void transfer(long from, long to) {
		}

		@DistributedLock("account:#{#id}")
		public void deposit(long id) {
		}

		@DistributedLock(key = "closing", mode = CORRECTNESS)
		public void close() {
		}

		@DistributedLock("'closing'")
		public void preview() {
		}

	}

	static class Unrelated {

		@DistributedLock(key = "#account", mode = CORRECTNESS)
		public void book(String account) {
		}

		@DistributedLock("#job")
		public void run(String job) {
		}

		@DistributedLock(key = "order:#{#id}", mode = CORRECTNESS)
		public void ship(long id) {
		}

		@DistributedLock("order:#{#id}:mail")
		public void mail(long id) {
		}

		@DistributedLock(key = "job:#{#root.method.name}", mode = CORRECTNESS)
		public void bill() {
		}

		@DistributedLock("job:#{#root.method.name}")
		public void clean() {
		}

	}

}
