package org.lockspring.autoconfigure;

import java.util.List;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/** What the console shows if the library stops a {@code SpringApplication}. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class FailedStartTests {

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '^', textBlock = """
			lock.tables.initialize=never        | Set lock.tables.initialize=always
			lock.limits.max-keys=0              | Set it to at least 1
			lock.tll=5s                         | Write lock.ttl
			lock.ttl=30000                      | for milliseconds
			lock.assumptions.interval=-1s       | write a larger value
			lock.efficiency.backend=etcd        | Set lock.etcd.endpoints
			lock.efficiency.backend=transaction | Set it to 'jdbc'
			lock.fencing.jdbc.enabled=false     | Remove lock.fencing.jdbc.enabled=false
			""")
	void fixOfAPropertyIsShownOnceAsTheAction(String property, String fix, CapturedOutput output) {
		start(Job.class, property);
		assertAction(output, fix);
	}

	@Test
	void fixOfAnAnnotationIsShownOnceAsTheAction(CapturedOutput output) {
		start(UnknownParameter.class);
		assertAction(output, "Use one of #id");
	}

	@Test
	void databaseThatCannotGetItsTablesIsExplained(CapturedOutput output) {
		start(Job.class, "lock.tables.initialize=always", "spring.datasource.url=jdbc:h2:mem:absent;IFEXISTS=TRUE",
				"logging.level.com.zaxxer=off");
		assertAction(output, "lock.tables.initialize=never");
	}

	@Test
	void namedBackendWhoseClientIsPresentOnlyAsksForItsAddress(CapturedOutput output) {
		start(Job.class, "lock.efficiency.backend=zookeeper");
		assertThat(output).contains("lock.zookeeper.connect-string").doesNotContain("<dependency>");
	}

	@Test
	void threeMissingTablesHaveOneFix(CapturedOutput output) {
		start(Job.class, "lock.tables.initialize=never");
		assertThat(action(output)).startsWith("Set lock.tables.initialize=always")
			.containsOnlyOnce("lock.tables.schema")
			.contains("EXISTS lock_entry", "EXISTS lock_fence", "EXISTS lock_run")
			.doesNotContain("Flyway", "Liquibase", "another database");
		assertThat(output.getAll().substring(output.getAll().indexOf("Description:"))).containsOnlyOnce("Job#run");
	}

	@Test
	void reportOfATestKeepsTheFix() {
		assertThat(start(UnknownParameter.class)).hasStackTraceContaining("Use one of #id");
	}

	private static void assertAction(CapturedOutput output, String fix) {
		assertThat(output).containsOnlyOnce("APPLICATION FAILED TO START")
			.containsOnlyOnce(fix)
			.doesNotContain("\tat ");
		assertThat(action(output)).contains(fix);
	}

	private static String action(CapturedOutput output) {
		return output.getAll().substring(output.getAll().indexOf("Action:") + "Action:".length()).strip();
	}

	private static Throwable start(Class<?> bean, String... properties) {
		Throwable failure = catchThrowable(
				() -> new SpringApplicationBuilder(Application.class, bean).web(WebApplicationType.NONE)
					.properties("spring.main.banner-mode=off", "spring.application.name=shop")
					.properties(properties)
					.run()
					.close());
		List<Throwable> causes = Stream.iterate(failure, (each) -> each != null, Throwable::getCause).toList();
		assertThat(causes).hasAtLeastOneElementOfType(InvalidLockDefinitionException.class);
		return failure;
	}

	@ImportAutoConfiguration({ DataSourceAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class,
			LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class })
	static class Application {

	}

	static class Job {

		@DistributedLock(key = "job", mode = LockMode.CORRECTNESS, once = "forever")
		public void run() {
		}

	}

	static class UnknownParameter {

		@DistributedLock("#order")
		public void ship(long id) {
		}

	}

}
