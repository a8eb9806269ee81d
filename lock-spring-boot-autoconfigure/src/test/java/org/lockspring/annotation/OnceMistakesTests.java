package org.lockspring.annotation;

import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.UUID;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.once.CurrentRun;
import org.lockspring.once.LockRuns;
import org.lockspring.once.RunPeriod;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

/** Definitions with {@code once} that would skip or repeat work, and their neighbors. */
@Tag("extended")
class OnceMistakesTests {

	private static final String DAILY = "0 0 6 * * *";

	private static ApplicationContextRunner application(Class<?>... beans) {
		return WorkOnceStartTests.withDatabase(beans[0])
			.withUserConfiguration(Arrays.copyOfRange(beans, 1, beans.length));
	}

	private static void assertReported(ApplicationContextRunner application, String... texts) {
		application.run((context) -> assertThat(Locks.refusal(context)).hasMessageContainingAll(texts));
	}

	private static void assertCorrect(ApplicationContextRunner application) {
		application.run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	void dailyAndMonthlyJobWithOneKeyAreReported() {
		assertReported(application(Reports.class), "Reports#monthly() key", "Reports#daily()", "\"monthly:report\"");
	}

	@Test
	void twoStepsWithOneKeyAreReportedWhateverTheirParametersAreCalled() {
		assertReported(application(Charging.class, Shipping.class), "Charging#charge(long)", "Shipping#ship(long)",
				"\"ship:#{'order:' + #number}\"");
	}

	@Test
	void keysThatDifferOrBelongToOnePieceOfWorkAreCorrect() {
		assertCorrect(application(Distinct.class));
	}

	@Test
	void methodsWithOneNameInTwoClassesShareTheKeyOfThatName() {
		assertReported(application(Cleanup.class, Export.class), "Cleanup#run()", "Export#run()");
	}

	/** The first is how an application states that a constant is intended. */
	@ParameterizedTest
	@ValueSource(strings = { "'run'", "#root.methodName" })
	void expressionThatIsAlwaysTheSameIsWatchedForMissedRuns(String key) {
		application(Named.class).withPropertyValues("job.key=" + key)
			.run((context) -> await().until(() -> context.getBean(LockRuns.class).findLast("run").isPresent()));
	}

	@Test
	void monthsThatAreMinutesAreReported() {
		assertReported(application(Configured.class).withPropertyValues("job.once=1M"), "Configured#run() once",
				"\"@monthly\"", "\"1m\"");
		assertCorrect(application(Configured.class).withPropertyValues("job.once=1m"));
	}

	@Test
	void durationOnAKeyWithArgumentsIsRefused() {
		ApplicationContextRunner webhook = application(Webhook.class);

		assertReported(webhook.withPropertyValues("job.once=7d"), "Webhook#mail(long) once", "count from 1970",
				"once = \"forever\"", "once = \"@daily\"");
		assertCorrect(webhook.withPropertyValues("job.once=forever"));
		assertCorrect(webhook.withPropertyValues("job.once=@daily"));
		assertCorrect(application(Configured.class).withPropertyValues("job.once=7d"));
	}

	@Test
	void foreverCountsThePeriodicRunsOfItsKey() {
		ApplicationContextRunner webhook = application(Webhook.class).withPropertyValues(
				"spring.datasource.url=jdbc:h2:mem:periodic;DB_CLOSE_DELAY=-1", "lock.fencing.jdbc.enabled=false",
				"lock.intended.no-guard=*");
		webhook.withPropertyValues("job.once=7d", "lock.intended.once-with-duration=*").run((context) -> {
			Webhook bean = context.getBean(Webhook.class);
			bean.pay(1);
			bean.payApart(1);
			bean.mail(1);
			assertThatIllegalStateException().isThrownBy(() -> bean.pay(-1));
		});

		webhook.withPropertyValues("job.once=forever").run((context) -> {
			Webhook bean = context.getBean(Webhook.class);
			TransactionTemplate caller = context.getBean(TransactionTemplate.class);
			Stream
				.<Runnable>of(() -> bean.pay(1), () -> bean.mail(1),
						() -> caller.executeWithoutResult((status) -> bean.pay(1)),
						() -> caller.executeWithoutResult((status) -> bean.payApart(1)))
				.forEach((again) -> assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(again::run));
			assertThatIllegalStateException().as("a failed run is repeated").isThrownBy(() -> bean.pay(-1));
			bean.pay(10);
			caller.executeWithoutResult((status) -> bean.payApart(10));
		});
	}

	@Test
	void dashDisablesTheMethodAndNeedsNoDatabase() {
		Locks.application(Configured.class).withPropertyValues("job.once=-").run((context) -> {
			Configured job = context.getBean(Configured.class);
			assertThat(job.run()).isNull();
			assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(job::runOrThrow)
				.withMessageContainingAll("Configured#runOrThrow()", "disables");
		});
	}

	@Test
	void renamedApplicationIsToldHowToKeepItsRuns() {
		ApplicationContextRunner application = application(Charging.class).withPropertyValues(
				"spring.datasource.url=jdbc:h2:mem:renamed;DB_CLOSE_DELAY=-1", "lock.fencing.jdbc.enabled=false",
				"lock.intended.no-guard=*");
		application.withPropertyValues("spring.application.name=shop")
			.run((context) -> context.getBean(Charging.class).charge(1));
		ApplicationContextRunner renamed = application.withPropertyValues("spring.application.name=store");
		assertReported(renamed, "Charging#charge(long)", "set lock.namespace to 'shop'", "lock.once.other-namespaces");
		assertCorrect(renamed.withPropertyValues("lock.once.other-namespaces=billing,shop"));
		assertCorrect(application(Shipping.class, Configured.class).withPropertyValues("job.once=1d",
				"spring.application.name=shop", "spring.datasource.url=jdbc:h2:mem:renamed;DB_CLOSE_DELAY=-1"));
		assertCorrect(application(Configured.class).withPropertyValues("job.once=1d", "spring.application.name=other",
				"spring.datasource.url=jdbc:h2:mem:renamed;DB_CLOSE_DELAY=-1"));
		renamed.withPropertyValues("lock.namespace=shop")
			.run((context) -> assertThatExceptionOfType(WorkAlreadyDoneException.class)
				.isThrownBy(() -> context.getBean(Charging.class).charge(1)));
	}

	@Test
	void newJobIsNotDueBeforeItsFirstTickAndLeavesNoRun() {
		application(Waiting.class).run((context) -> {
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(context.getBean(Waiting.class)::run)
				.withMessageContainingAll("is not due", "The next period begins at");
			assertThat(context.getBean(LockRuns.class).list(10)).isEmpty();
			assertThat(context.getBean(JdbcTemplate.class).queryForList("SELECT name FROM lock_run", String.class))
				.containsExactly("application:job:{yearly}");
		});
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void skippedCallIsNotSuspectedOfUnfencedWrites(CapturedOutput output) {
		application(Configured.class).withPropertyValues("job.once=0 0 0 29 2 *").run((context) -> {
			assertThat(context.getBean(Configured.class).run()).isEqualTo("done");
			assertThat(context.getBean(Configured.class).run()).isNull();
		});
		assertThat(output).doesNotContain("no fenced transaction");
	}

	@Test
	void optionWithoutTicksIsRefused() {
		application(WaitingForever.class).run((context) -> assertThat(Locks.refusal(context))
			.hasMessageContainingAll("WaitingForever#run() fromNextTick", "no schedule"));
	}

	@Test
	void earlyCallWaitsForItsTickAndLearnsItsPeriod() {
		application(Ticking.class).run((context) -> {
			RunStore store = context.getBean(RunStore.class);
			await().pollInterval(Duration.ofMillis(5)).until(() -> store.now().toEpochMilli() % 2000 >= 1500);
			Instant called = store.now();
			RunPeriod period = context.getBean(Ticking.class).run();
			assertThat(period.end().toInstant()).isAfter(called.plusSeconds(1));
			assertThat(context.getBean(LockRuns.class).findLast("tick").orElseThrow().startedAt())
				.isAfterOrEqualTo(period.begin().toInstant());
		});
	}

	static class Reports {

		@DistributedLock(key = "report", mode = LockMode.CORRECTNESS, once = DAILY)
		public void daily() {
		}

		@DistributedLock(key = "report", mode = LockMode.CORRECTNESS, once = "@monthly")
		public void monthly() {
		}

	}

	static class Webhook {

		@DistributedLock(key = "pay:#{#id}", mode = LockMode.CORRECTNESS, once = "${job.once}")
		public void pay(long id) {
			Assert.state(id > 0, "No such payment");
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "apart:#{#id}", mode = LockMode.CORRECTNESS, once = "${job.once}")
		public void payApart(long id) {
		}

		@DistributedLock(key = "mail:#{args[0]}", mode = LockMode.CORRECTNESS, once = "${job.once}",
				repeatFailed = false)
		public void mail(long id) {
		}

	}

	static class Charging {

		@DistributedLock(key = "order:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void charge(long id) {
		}

	}

	static class Shipping {

		@DistributedLock(key = "'order:' + #number", mode = LockMode.CORRECTNESS, once = "forever")
		public void ship(long number) {
		}

	}

	static class Distinct {

		@DistributedLock(key = "charge:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void charge(long id) {
		}

		@DistributedLock(key = "charge:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void charge(long id, String note) {
		}

		/** Only excludes the others. */
		@DistributedLock(key = "charge:#{#id}", mode = LockMode.CORRECTNESS)
		public void audit(long id) {
		}

		@DistributedLock(key = "#{#root.method.name}:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void pack(long id) {
		}

		@DistributedLock(key = "#{#root.method.name}:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void ship(long id) {
		}

		@DistributedLock(key = "#event", mode = LockMode.CORRECTNESS, once = "forever")
		public void receive(UUID event) {
		}

		@DistributedLock(key = "#mail", mode = LockMode.CORRECTNESS, once = "forever")
		public void send(UUID mail) {
		}

	}

	static class Cleanup {

		@DistributedLock(key = "#root.methodName", mode = LockMode.CORRECTNESS, once = "1d")
		public void run() {
		}

	}

	static class Export {

		@DistributedLock(key = "#root.methodName", mode = LockMode.CORRECTNESS, once = "1d")
		public void run() {
		}

	}

	static class Named {

		@DistributedLock(key = "${job.key}", mode = LockMode.CORRECTNESS, once = "* * * * * *")
		public void run() {
		}

	}

	static class Configured {

		@DistributedLock(key = "job", mode = LockMode.CORRECTNESS, once = "${job.once}", onBusy = OnBusy.SKIP)
		public String run() {
			return "done";
		}

		@DistributedLock(key = "other", mode = LockMode.CORRECTNESS, once = "${other.once:-}")
		public void runOrThrow() {
		}

	}

	static class Waiting {

		@DistributedLock(key = "yearly", mode = LockMode.CORRECTNESS, once = "0 0 0 29 2 *", fromNextTick = true)
		public void run() {
		}

	}

	static class WaitingForever {

		@DistributedLock(key = "k", mode = LockMode.CORRECTNESS, once = "forever", fromNextTick = true)
		public void run() {
		}

	}

	static class Ticking {

		@DistributedLock(key = "tick", mode = LockMode.CORRECTNESS, once = "2s")
		public RunPeriod run() {
			return CurrentRun.period();
		}

	}

}
