package org.lockspring.composition;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

/** The first message of a common mistake says what to change, and nothing else. */
@Tag("extended")
@UsesServer({ "h2", "redis" })
@ExtendWith(OutputCaptureExtension.class)
class FirstMessageTests {

	private static final LockRequest BUSY = LockRequest.of("busy").withMode(LockMode.CORRECTNESS);

	private static final LockRequest AWAITED = BUSY.withWaitTime(Duration.ofMillis(20));

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void busyLockAdvisesAWaitOrOneCallForAllKeys(String backend) {
		Wallets.application(backend).run((context) -> whileBusy(context, (locks) -> {
			assertThat(refusal(() -> locks.execute(BUSY, (lease) -> true))).contains("within 0 ms", "set waitTime")
				.doesNotContain("deadlock");
			assertThat(refusal(() -> locks.execute(AWAITED, (lease) -> true))).doesNotContain("waitTime", "deadlock");
			assertThat(refusal(() -> locks.execute("b",
					(outer) -> locks.execute("a", (middle) -> locks.execute(AWAITED, (lease) -> true)))))
				.contains("may be a deadlock", "itself holds 'a', 'b',", "one annotation");
		}));
	}

	@Test
	void reactiveCallerLearnsOfItsOwnLocksToo() {
		Wallets.application("memory").run((context) -> whileBusy(context, (locks) -> {
			ReactiveLockTemplate reactive = new ReactiveLockTemplate(locks);

			assertThat(refusal(
					() -> reactive.execute("a", (outer) -> reactive.execute(AWAITED, (lease) -> Mono.just(1))).block()))
				.contains("may be a deadlock", "itself holds 'a',");
		}));
	}

	@Test
	void leadershipIsNoCauseOfADeadlock() {
		Wallets.application("memory", Jobs.class)
			.run((context) -> whileBusy(context,
					(locks) -> assertThat(refusal(
							() -> context.getBean(Jobs.class).lead(() -> locks.execute(AWAITED, (lease) -> true))))
						.doesNotContain("deadlock")));
	}

	@Test
	void lockInsideATransactionIsReportedWithTheRisksThatApply() {
		Wallets.application("memory").run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			Runnable one = () -> locks.execute("a", (lease) -> true);

			assertThat(report(context, TransactionDefinition.ISOLATION_DEFAULT, () -> {
				one.run();
				one.run();
			})).doesNotContain("READ", "deadlock", "joinTransaction").contains("use up the connection pool");
			assertThat(report(context, TransactionDefinition.ISOLATION_READ_COMMITTED,
					() -> locks.executeAll(List.of(LockRequest.of("a"), LockRequest.of("b")), (lease) -> true)))
				.doesNotContain("READ", "deadlock");
			assertThat(report(context, TransactionDefinition.ISOLATION_REPEATABLE_READ, one)).contains("old snapshot");
			assertThat(report(context, TransactionDefinition.ISOLATION_DEFAULT, () -> {
				one.run();
				locks.execute("b", (lease) -> true);
			})).contains("can deadlock", "one annotation");
		});
	}

	@Test
	void lockThatATransactionHasKeptIsNotMistakenForThatOfAListener() {
		Wallets.application("memory").withPropertyValues("lock.fencing.jdbc.enabled=false").run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);

			wallets.reading(() -> context.getBean(LockTemplate.class).execute(BUSY, (lease) -> wallets.balance()));

			assertThat(Wallets.reports(context)).filteredOn((report) -> report.endsWith("unused-token"))
				.singleElement()
				.asString()
				.doesNotContain("listener");
		});
	}

	@Test
	void testWithoutRedisIsAdvisedToKeepTheLocksInMemory() {
		ApplicationContextRunner test = withRedis(FreePorts.next());

		test.run((context) -> assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(context.getBean(Jobs.class)::work)
			.withMessageContainingAll("spring.data.redis.*", "@AutoConfigureLocks"));
		test.withPropertyValues("lock.enabled=false")
			.run((context) -> assertThat(context.getBean(Jobs.class).work()).isTrue());
	}

	@Test
	void refusedConnectionNamesTheAddressOfTheApplicationsOwnFactory() {
		int port = FreePorts.next();

		withRedis(FreePorts.next())
			.withBean(LettuceConnectionFactory.class, () -> new LettuceConnectionFactory("127.0.0.1", port))
			.run((context) -> assertThatExceptionOfType(LockUnavailableException.class)
				.isThrownBy(context.getBean(Jobs.class)::work)
				.withMessageContaining("127.0.0.1:" + port));
	}

	@Test
	void outageIsNoReasonToDisableTheLocks() {
		try (RedisServer redis = RedisServer.start()) {
			withRedis(redis.port()).run((context) -> {
				context.getBean(Jobs.class).work();
				redis.kill();

				assertThatExceptionOfType(LockUnavailableException.class)
					.isThrownBy(() -> context.getBean(LockTemplate.class).execute("other", (lease) -> true))
					.withMessageNotContaining("lock.enabled");
			});
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "spring.application.name", "lock.namespace" })
	void startupSaysWhoSharesTheDefaultNamespace(String property, CapturedOutput output) {
		Wallets.application("memory")
			.withPropertyValues(property + "=shop")
			.run((context) -> assertThat(output.getOut().lines().filter((line) -> line.contains("namespace 'shop'")))
				.singleElement()
				.matches((line) -> line.contains("Only applications of this name") != property.startsWith("lock")));
	}

	private static ApplicationContextRunner withRedis(int port) {
		return Wallets.application("memory", Jobs.class)
			.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
			.withPropertyValues("lock.efficiency.backend=redis", "spring.data.redis.host=127.0.0.1",
					"spring.data.redis.port=" + port, "spring.data.redis.timeout=2s",
					"lock.leader.participation=never");
	}

	/** Return the one report of a transaction. */
	private static String report(BeanFactory application, int isolation, Runnable work) {
		int before = Wallets.reports(application).size();
		TransactionTemplate transaction = new TransactionTemplate(
				application.getBean(PlatformTransactionManager.class));
		transaction.setName("transaction" + before);
		transaction.setIsolationLevel(isolation);
		transaction.executeWithoutResult((status) -> work.run());
		assertThat(Wallets.reports(application)).hasSize(before + 1);
		return Wallets.reports(application).get(before);
	}

	private static String refusal(Runnable call) {
		return catchThrowableOfType(LockNotAcquiredException.class, call::run).getMessage();
	}

	private static void whileBusy(BeanFactory application, Consumer<LockTemplate> test) {
		LockTemplate locks = application.getBean(LockTemplate.class);
		CompletableFuture<Boolean> held = new CompletableFuture<>();
		CompletableFuture<Boolean> done = new CompletableFuture<>();
		CheckedThread holder = new CheckedThread(
				() -> locks.execute(BUSY, (lease) -> held.complete(true) && done.join()));
		holder.start();
		try {
			assertThat(held).succeedsWithin(Duration.ofMinutes(1));
			test.accept(locks);
		}
		finally {
			done.complete(true);
		}
		holder.assertSucceeds();
	}

	static class Jobs {

		@DistributedLock("work")
		boolean work() {
			return true;
		}

		@LeaderOnly("jobs")
		void lead(Runnable job) {
			job.run();
		}

	}

}
