package org.lockspring.autoconfigure;

import java.util.List;

import javax.sql.DataSource;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.backend.Assumption.Finding;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** What an application learns of its locks when it starts. */
@UsesServer("redis")
@ExtendWith(OutputCaptureExtension.class)
class LockStartCheckTests {

	private final ApplicationContextRunner withoutDatabase = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, LockAutoConfiguration.class,
				LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class))
		.withPropertyValues("spring.data.redis.port=" + RedisServer.shared().port());

	private final ApplicationContextRunner withDatabase = this.withoutDatabase
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, TransactionAutoConfiguration.class))
		.withPropertyValues("spring.datasource.generate-unique-name=true");

	@Test
	void correctnessWithoutTheTableFailsTheStartAndNamesTheStatement() {
		this.withDatabase.withPropertyValues("lock.fencing.jdbc.initialize-schema=never")
			.withBean(Correct.class)
			.run((context) -> {
				FailureAnalysis analysis = new InvalidLockDefinitionFailureAnalyzer()
					.analyze(context.getStartupFailure());
				assertThat(analysis.getAction()).containsIgnoringCase("CREATE TABLE")
					.contains("lock_fence", "lock.fencing.jdbc.initialize-schema");
			});
	}

	@Test
	void efficiencyNeedsNoTable() {
		this.withDatabase.withPropertyValues("lock.fencing.jdbc.initialize-schema=never")
			.withBean(Efficient.class)
			.run((context) -> {
				context.getBean(Efficient.class).run();
				assertThatExceptionOfType(LockUnavailableException.class)
					.isThrownBy(() -> context.getBean(LockTemplate.class)
						.acquire(LockRequest.of("k").withMode(LockMode.CORRECTNESS)))
					.withMessageContainingAll("lock_fence", "CREATE TABLE");
			});
	}

	@Test
	void tableIsCreatedInAnEmbeddedDatabase() {
		this.withDatabase.withBean(Correct.class).run((context) -> {
			context.getBean(Correct.class).run();
			try (var connection = context.getBean(DataSource.class).getConnection();
					var rows = connection.createStatement()
						.executeQuery("SELECT resource, namespace FROM lock_fence")) {
				assertThat(rows.next()).isTrue();
				assertThat(rows.getString(1)).contains("{correct}");
				assertThat(rows.getString(2)).isEqualTo("redis");
			}
		});
	}

	@Test
	void correctnessWithoutAnyGuardIsWarnedOf(CapturedOutput output) {
		this.withoutDatabase.withBean(Correct.class).run((context) -> {
			assertThat(warnings(output)).singleElement().asString().contains("Correct#run", "FencingGuard");
			context.getBean(Correct.class).run();
			assertThat(warnings(output)).hasSize(2).last().asString().contains("Correct#run", "no fenced transaction");
		});
	}

	@Test
	void modeWithoutAnyBackendFailsTheStart() {
		new ApplicationContextRunner()
			.withConfiguration(
					AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class))
			.withClassLoader(new FilteredClassLoader("org.springframework.data.redis",
					"org.springframework.boot.data.redis", "io.lettuce", "redis.clients"))
			.withBean(Efficient.class)
			.run((context) -> {
				assertThat(context).hasFailed();
				FailureAnalysis analysis = new InvalidLockDefinitionFailureAnalyzer()
					.analyze(context.getStartupFailure());
				assertThat(analysis.getDescription() + analysis.getAction()).contains("lock.efficiency.backend",
						"spring-boot-starter-data-redis");
				assertThat(context.getStartupFailure()).isInstanceOf(InvalidLockDefinitionException.class);
			});
	}

	@Test
	void assumptionsAreLoggedInOneBlockAfterTheStartAndAgainWhenTheyChange(CapturedOutput output) {
		try (RedisServer cache = RedisServer.start("maxmemory 100mb", "maxmemory-policy allkeys-lru")) {
			this.withDatabase
				.withPropertyValues("spring.data.redis.port=" + cache.port(), "lock.assumptions.interval=100ms")
				.withBean(Correct.class)
				.withBean(Efficient.class)
				.run((context) -> {
					context.publishEvent(ready(context));
					await().until(() -> output.getOut().contains("fencing guard: Transactions read"));
					assertThat(warnings(output)).hasSize(1);
					assertThat(output.getOut()).containsOnlyOnce("allkeys-lru")
						.containsOnlyOnce("Locks rest on these assumptions")
						.contains("BROKEN   redis: Redis does not evict lock entries",
								"fix: redis-cli CONFIG SET maxmemory-policy noeviction",
								"holds    fencing guard: The table lock_fence can be used");
					cache.command("CONFIG", "SET", "maxmemory-policy", "noeviction");
					await().until(() -> output.getOut().contains("holds    redis: Redis does not evict lock entries"));
					assertThat(warnings(output)).hasSize(1);
				});
		}
	}

	@Test
	void unmetAssumptionsCanStopTheStartOfAnApplicationThatNeedsCorrectness() {
		ApplicationContextRunner strict = this.withDatabase
			.withPropertyValues("lock.correctness.unmet-assumptions=fail");
		strict.withBean(Efficient.class).run((context) -> assertThat(context).hasNotFailed());
		strict.withBean(Correct.class).run((context) -> {
			FailureAnalysis analysis = new InvalidLockDefinitionFailureAnalyzer().analyze(context.getStartupFailure());
			assertThat(analysis.getDescription()).contains("appendonly is no", "redis-cli CONFIG SET appendonly yes");
			assertThat(analysis.getAction()).contains("'warn'");
		});
	}

	@Test
	void assumptionsOfTheTransactionBackendAreCheckedBeforeTheFirstCall() {
		this.withDatabase
			.withPropertyValues("lock.correctness.backend=transaction", "lock.correctness.unmet-assumptions=fail",
					"lock.fencing.jdbc.initialize-schema=never")
			.withBean(Correct.class)
			.run((context) -> assertThat(context.getBean(LockAssumptions.class).latest())
				.anyMatch((result) -> result.source().equals("transaction"))
				.noneMatch((result) -> result.finding() == Finding.VIOLATED));
	}

	@Test
	void unmetAssumptionsCanBeIgnored(CapturedOutput output) {
		this.withDatabase.withPropertyValues("lock.correctness.unmet-assumptions=ignore")
			.withBean(Correct.class)
			.run((context) -> {
				context.publishEvent(ready(context));
				LockAssumptions assumptions = context.getBean(LockAssumptions.class);
				await().until(() -> !assumptions.latest().isEmpty());
				assertThat(assumptions.latest()).anyMatch((result) -> result.finding() == Finding.VIOLATED);
				assertThat(assumptions.unmet()).isEmpty();
				await().until(() -> output.getOut().contains("BROKEN"));
				assertThat(warnings(output)).isEmpty();
			});
	}

	/** A client that an earlier test has left behind may log too. */
	private static List<String> warnings(CapturedOutput output) {
		return output.getOut().lines().filter((line) -> line.contains(" WARN ") && line.contains(" o.l.")).toList();
	}

	private static ApplicationReadyEvent ready(ConfigurableApplicationContext context) {
		return new ApplicationReadyEvent(new SpringApplication(), new String[0], context, null);
	}

	public static class Correct {

		@DistributedLock(key = "correct", mode = LockMode.CORRECTNESS)
		public void run() {
		}

	}

	public static class Efficient {

		@DistributedLock("efficient")
		public void run() {
		}

	}

}
