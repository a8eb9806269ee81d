package org.lockspring.annotation;

import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockKeyException;
import org.lockspring.LockMode;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.testing.OwnTables;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Work that the application cannot do once stops it at startup.
 */
@Tag("extended")
class WorkOnceStartTests {

	static ApplicationContextRunner withDatabase(Class<?> bean) {
		return Locks.application(bean)
			.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
					DataSourceTransactionManagerAutoConfiguration.class, TransactionAutoConfiguration.class,
					JdbcTemplateAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withPropertyValues("spring.datasource.generate-unique-name=true");
	}

	private static void assertRefused(ApplicationContextRunner application, String... texts) {
		application.run((context) -> assertThat(Locks.refusal(context)).hasMessageContainingAll(texts));
	}

	@Test
	void modeEfficiencyIsRefused() {
		assertRefused(withDatabase(Efficient.class), "Efficient#run() once", "mode = LockMode.CORRECTNESS");
	}

	@Test
	void applicationWithoutADatabaseIsRefused() {
		assertRefused(Locks.application(Once.class), "Once#run()", "spring-boot-starter-jdbc");
	}

	@Test
	void missingTableIsRefusedWithTheStatementThatCreatesIt() {
		assertRefused(withDatabase(Once.class).withInitializer(OwnTables.only("lock", "fence")), "Once#run()",
				"CREATE TABLE IF NOT EXISTS lock_run", "lock.tables.initialize=always");
	}

	@Test
	void workThatGoesOnAfterTheMethodIsRefused() {
		assertRefused(withDatabase(Future.class), "Future#run()", "continues after it has returned");
		assertRefused(withDatabase(Reactive.class), "Reactive#run()", "continues after it has returned");
	}

	@Test
	void severalLocksAreRefused() {
		assertRefused(withDatabase(Several.class), "Several#run()", "several locks");
		withDatabase(SeveralKeys.class).run((context) -> assertThatExceptionOfType(LockKeyException.class)
			.isThrownBy(() -> context.getBean(SeveralKeys.class).run("a", "b"))
			.withMessageContaining("2 keys"));
	}

	@Test
	void transactionThatCannotContainTheMarkIsRefused() {
		withDatabase(NewTransaction.class).run((context) -> assertThat(context).hasNotFailed());
		assertRefused(withDatabase(ReadOnly.class), "ReadOnly#run", "'once'", "read-only");
	}

	@Test
	void workThatIsNotRepeatedNeedsALockOutsideOfItsTransaction() {
		assertRefused(withDatabase(AtMostOnce.class).withPropertyValues("lock.correctness.backend=transaction",
				"lock.efficiency.backend=memory"), "AtMostOnce#run()", "repeatFailed");
		withDatabase(AtMostOnce.class).run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	void textThatIsNoPeriodIsRefused() {
		assertRefused(withDatabase(Configured.class).withPropertyValues("job.cron=daily"), "Configured#run() once",
				"\"daily\"", "forever", "1d", "0 0 6 * * *");
	}

	@Test
	void scheduledWorkStarts() {
		withDatabase(Nightly.class).run((context) -> assertThat(context).hasNotFailed());
	}

	static class Efficient implements Runnable {

		@Override
		@DistributedLock(key = "k", once = "1d")
		public void run() {
		}

	}

	static class Once implements Runnable {

		@Override
		@DistributedLock(key = "k", mode = LockMode.CORRECTNESS, once = "1d")
		public void run() {
		}

	}

	static class Future {

		@DistributedLock(key = "k", mode = LockMode.CORRECTNESS, once = "1d")
		public CompletableFuture<String> run() {
			return CompletableFuture.completedFuture("");
		}

	}

	static class Reactive {

		@DistributedLock(key = "k", mode = LockMode.CORRECTNESS, once = "1d")
		public Mono<String> run() {
			return Mono.empty();
		}

	}

	static class Several implements Runnable {

		@Override
		@DistributedLock(key = "k", mode = LockMode.CORRECTNESS, once = "1d")
		@DistributedLock(key = "l", mode = LockMode.CORRECTNESS)
		public void run() {
		}

	}

	static class SeveralKeys {

		@DistributedLock(key = "#keys", mode = LockMode.CORRECTNESS, once = "@daily")
		public void run(String... keys) {
		}

	}

	static class NewTransaction implements Runnable {

		@Override
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "k", mode = LockMode.CORRECTNESS, once = "1d")
		public void run() {
		}

	}

	static class ReadOnly implements Runnable {

		@Override
		@Transactional(readOnly = true)
		@DistributedLock(key = "k", mode = LockMode.CORRECTNESS, once = "1d")
		public void run() {
		}

	}

	static class AtMostOnce implements Runnable {

		@Override
		@DistributedLock(key = "k", mode = LockMode.CORRECTNESS, once = "1d", repeatFailed = false)
		public void run() {
		}

	}

	static class Configured implements Runnable {

		@Override
		@DistributedLock(key = "k", mode = LockMode.CORRECTNESS, once = "${job.cron}")
		public void run() {
		}

	}

	static class Nightly implements Runnable {

		@Override
		@Scheduled(cron = "0 0 6 * * *", zone = "Europe/Berlin")
		@DistributedLock(key = "k", mode = LockMode.CORRECTNESS, once = "0 0 6 * * *")
		public void run() {
		}

	}

}
