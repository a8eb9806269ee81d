package org.lockspring.autoconfigure;

import java.util.List;

import javax.sql.DataSource;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.Assumption.Finding;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.OwnTables;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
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
@Tag("extended")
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

	private final LoggingSystem logging = LoggingSystem.get(getClass().getClassLoader());

	@AfterEach
	void restoreTheLog() {
		this.logging.setLogLevel(LockAssumptions.class.getName(), null);
	}

	@Test
	void correctnessWithoutTheTableFailsTheStartAndNamesTheStatement() {
		this.withDatabase.withInitializer(OwnTables.only("lock")).withBean(Correct.class).run((context) -> {
			FailureAnalysis analysis = new InvalidLockDefinitionFailureAnalyzer(null, null)
				.analyze(context.getStartupFailure());
			assertThat(analysis.getAction()).containsIgnoringCase("CREATE TABLE")
				.contains("lock_fence", "lock.tables.initialize");
		});
	}

	@Test
	void efficiencyNeedsNoTable() {
		this.withDatabase.withInitializer(OwnTables.only("lock")).withBean(Efficient.class).run((context) -> {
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
		this.withoutDatabase.withPropertyValues("lock.on-mistake=warn").withBean(Correct.class).run((context) -> {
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
				FailureAnalysis analysis = new InvalidLockDefinitionFailureAnalyzer(null, null)
					.analyze(context.getStartupFailure());
				assertThat(analysis.getDescription() + analysis.getAction()).contains("lock.efficiency.backend",
						"spring-boot-starter-data-redis");
				assertThat(context.getStartupFailure()).isInstanceOf(InvalidLockDefinitionException.class);
			});
	}

	@Test
	void onlyBrokenAssumptionsAreLoggedAfterTheStartAndAgainWhenTheyRecover(CapturedOutput output) {
		try (RedisServer cache = RedisServer.start("maxmemory 100mb", "maxmemory-policy allkeys-lru")) {
			this.withDatabase
				.withPropertyValues("spring.data.redis.port=" + cache.port(), "lock.assumptions.interval=100ms")
				.withBean(Correct.class)
				.withBean(Efficient.class)
				.run((context) -> {
					context.publishEvent(ready(context));
					await().until(() -> output.getOut().contains("does not hold"));
					assertThat(warnings(output)).hasSize(1);
					assertThat(output.getOut()).containsOnlyOnce("allkeys-lru")

						.doesNotContain("holds    ", "unknown  ", "appendonly")
						.contains("redis: the assumption \"Redis does not evict lock entries\" does not hold",
								"Fix: redis-cli CONFIG SET maxmemory-policy noeviction", "add 'redis-eviction' to");
					cache.command("CONFIG", "SET", "maxmemory-policy", "noeviction");
					await()
						.until(() -> output.getOut().contains("holds    redis: [redis-eviction] Redis does not evict"));
					assertThat(warnings(output)).hasSize(1);

					cache.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
					await().until(() -> warnings(output).size() == 2);
				});
		}
	}

	@Test
	void unmetAssumptionsCanStopTheStartOfAnApplicationThatNeedsCorrectness() {
		ApplicationContextRunner strict = this.withDatabase
			.withPropertyValues("lock.correctness.unmet-assumptions=fail");
		strict.withBean(Efficient.class).run((context) -> assertThat(context).hasNotFailed());
		strict.withBean(Correct.class).run((context) -> {
			FailureAnalysis analysis = new InvalidLockDefinitionFailureAnalyzer(null, null)
				.analyze(context.getStartupFailure());
			assertThat(analysis.getDescription()).contains("appendonly is no").doesNotContain("CONFIG SET");
			assertThat(analysis.getAction()).startsWith("redis-counters: redis-cli CONFIG SET appendonly yes")
				.contains("lock.intended.unmet-assumption", "'warn'");
		});
		strict.withBean(Correct.class)
			.withPropertyValues("lock.intended.unmet-assumption=redis-counters")
			.run((context) -> {
				assertThat(context.getBean(LockAssumptions.class).unmet()).isEmpty();
				assertThat(context.getBean(LockAssumptions.class).latest())
					.anyMatch((result) -> result.finding() == Assumption.Finding.VIOLATED);
			});
	}

	@Test
	void assumptionsOfTheTransactionBackendAreCheckedBeforeTheFirstCall() {
		this.withDatabase
			.withPropertyValues("lock.correctness.backend=transaction", "lock.correctness.unmet-assumptions=fail")
			.withInitializer(OwnTables.only("lock"))
			.withBean(Correct.class)
			.run((context) -> assertThat(context.getBean(LockAssumptions.class).latest())
				.anyMatch((result) -> result.source().equals("transaction"))
				.noneMatch((result) -> result.finding() == Finding.VIOLATED));
	}

	@Test
	void unmetAssumptionsCanBeIgnoredAndAreListedAtDebug(CapturedOutput output) {
		this.logging.setLogLevel(LockAssumptions.class.getName(), LogLevel.DEBUG);
		this.withDatabase.withPropertyValues("lock.correctness.unmet-assumptions=ignore")
			.withBean(Correct.class)
			.run((context) -> {
				context.publishEvent(ready(context));
				LockAssumptions assumptions = context.getBean(LockAssumptions.class);
				await().until(() -> !assumptions.latest().isEmpty());
				assertThat(assumptions.latest()).anyMatch((result) -> result.finding() == Finding.VIOLATED);
				assertThat(assumptions.unmet()).isEmpty();
				await().until(() -> output.getOut()
					.contains("holds    fencing guard: [fence-table] The table lock_fence can"));
				assertThat(warnings(output)).isEmpty();
			});
	}

	@Test
	void healthyApplicationOnADefaultRedisLogsOneLine(CapturedOutput output) {
		this.withDatabase.withPropertyValues("spring.application.name=shop", "lock.assumptions.interval=10ms")
			.withBean(Correct.class)
			.withBean(Efficient.class)
			.run((context) -> {
				LockAssumptions assumptions = checkedTwice(context);
				assertThat(output.getOut().lines().filter((line) -> line.contains(" o.l."))).singleElement()
					.asString()
					.contains(" INFO ")
					.endsWith("Locks in namespace 'shop': EFFICIENCY in 'redis', CORRECTNESS in 'redis'. "
							+ "Fenced under CORRECTNESS: JDBC transactions. Takeovers are on where the route to the database is safe "
							+ "(lock.fencing.jdbc.terminate-stale-transactions). Only applications of this name share these "
							+ "locks: to share them with others, set the same lock.namespace in all");
				assertThat(assumptions.unmet()).isEmpty();
				assertThat(assumptions.latest()).filteredOn((result) -> result.finding() == Finding.VIOLATED)
					.singleElement()
					.matches((result) -> result.advisory() && result.evidence().equals("appendonly is no"));
			});
	}

	@Test
	void redisWithoutPersistenceIsAWarningIfItsClockCannotBeChecked(CapturedOutput output) {
		try (RedisServer server = RedisServer.start("rename-command TIME NOW")) {
			this.withDatabase
				.withPropertyValues("spring.data.redis.port=" + server.port(), "lock.assumptions.interval=10ms")
				.withBean(Correct.class)
				.run((context) -> {
					assertThat(checkedTwice(context).unmet()).extracting(LockAssumptions.Result::evidence)
						.containsExactly("appendonly is no");
					assertThat(warnings(output)).hasSize(1);
					assertThat(output.getOut()).contains("Fix: redis-cli CONFIG SET appendonly yes");
				});
		}
	}

	@Test
	void adviceIsUnmetIfUnmetAssumptionsFail(CapturedOutput output) {
		this.withDatabase
			.withPropertyValues("lock.correctness.unmet-assumptions=fail", "lock.assumptions.interval=10ms")
			.run((context) -> {
				context.getBean(LockAssumptions.class).use(LockMode.CORRECTNESS);
				assertThat(checkedTwice(context).unmet()).singleElement().matches(LockAssumptions.Result::advisory);
				assertThat(warnings(output)).hasSize(1);
			});
	}

	@Test
	void summarySaysIfNothingIsFencedOrTheTransactionIsTheLock(CapturedOutput output) {
		this.withoutDatabase.run((context) -> assertThat(output).contains("Fenced under CORRECTNESS: nothing"));
		this.withDatabase.withPropertyValues("lock.correctness.backend=transaction")
			.run((context) -> assertThat(output).contains("EFFICIENCY in 'redis', CORRECTNESS in 'transaction'. "
					+ "Fenced under CORRECTNESS: the lock's own transaction"));
	}

	@Test
	@Tag("extended")
	void summarySaysWhetherTakeoversAreOn(CapturedOutput output) {
		String property = "lock.fencing.jdbc.terminate-stale-transactions";
		this.withDatabase.withPropertyValues(property + "=true", "lock.correctness.backend=transaction")
			.run((context) -> assertThat(output).contains("own transaction. Takeovers do not apply"));
		this.withDatabase.withPropertyValues(property + "=true")
			.run((context) -> assertThat(output)
				.contains("Takeovers are on where the database supports them (" + property + ")"));
		this.withDatabase.withPropertyValues(property + "=false")
			.run((context) -> assertThat(output).contains("Takeovers are off (" + property + ")"));
	}

	@Test
	void entryPointsThatNothingUsesAreCreatedOnDemand() {
		this.withDatabase.withConfiguration(AutoConfigurations.of(LockHttpAutoConfiguration.class))
			.withBean(Efficient.class)
			.run((context) -> {
				context.getBean(Efficient.class).run();
				for (String name : List.of("NamedLocks", "Registry", "Runs", "SenderLocks")) {
					assertThat(context.getBeanFactory().containsSingleton("distributedLock" + name)).as(name).isFalse();
					assertThat(context.getBean("distributedLock" + name)).isNotNull();
				}
			});
	}

	/** The first check has been logged when the second one has a result. */
	private static LockAssumptions checkedTwice(ConfigurableApplicationContext context) {
		context.publishEvent(ready(context));
		LockAssumptions assumptions = context.getBean(LockAssumptions.class);
		Object first = await().until(assumptions::latest, (results) -> !results.isEmpty()).get(0);
		await().untilAsserted(() -> assertThat(assumptions.latest().get(0)).isNotSameAs(first));
		return assumptions;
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
