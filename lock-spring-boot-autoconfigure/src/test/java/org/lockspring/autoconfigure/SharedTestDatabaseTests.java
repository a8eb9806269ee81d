package org.lockspring.autoconfigure;

import java.util.UUID;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/** Spring caches test contexts, which then take turns on one database. */
@Tag("extended")
class SharedTestDatabaseTests {

	@Test
	void theDatabaseAcceptsTheTokensOfEachContext() {
		ApplicationContextRunner runner = new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class, LockAutoConfiguration.class,
					LockFencingAutoConfiguration.class))
			.withPropertyValues("lock.correctness.backend=memory",
					"spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID());
		runner.run((first) -> runner.run((second) -> assertThat(
				new long[] { claim(first), claim(first), claim(second), claim(first), claim(second) })
			.isSorted()
			.doesNotHaveDuplicates()));
	}

	private static long claim(ApplicationContext context) {
		return context.getBean(LockTemplate.class)
			.execute(LockRequest.of("wallet").withMode(LockMode.CORRECTNESS), (lease) -> lease.fencingToken().value());
	}

}
