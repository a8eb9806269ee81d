package org.lockspring.manual;

import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import net.ttddyy.dsproxy.support.ProxyDataSourceBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.testing.Manual;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The guide's recipe for a database that should sleep. */
@Tag("extended")
class IdleInstanceRecipeTests {

	private static final String RECIPE = "lock.assumptions.interval=0";

	@Test
	void idleInstanceSendsNothingAfterItsFirstCheck() {
		assertThat(Manual.read(Manual.DOCS.resolve("guide/production.md"))).contains(RECIPE);
		AtomicInteger quiet = new AtomicInteger();
		AtomicInteger checking = new AtomicInteger();
		try (ConfigurableApplicationContext context = start(quiet, RECIPE)) {
			await().until(() -> !context.getBean(LockAssumptions.class).latest().isEmpty());
			int atStartup = quiet.get();
			assertThat(atStartup).isPositive();
			// An instance that keeps checking serves as the clock
			try (ConfigurableApplicationContext other = start(checking, "lock.assumptions.interval=10ms")) {
				await().until(() -> checking.get() > 10 * atStartup);
			}
			assertThat(quiet).hasValue(atStartup);
		}
	}

	private static ConfigurableApplicationContext start(AtomicInteger statements, String interval) {
		DataSource database = ProxyDataSourceBuilder
			.create(new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1"))
			.afterQuery((execution, queries) -> statements.incrementAndGet())
			.build();
		return new SpringApplicationBuilder(Bank.class).web(WebApplicationType.NONE)
			.initializers((GenericApplicationContext context) -> context.registerBean(DataSource.class, () -> database))
			.run("--lock.efficiency.backend=jdbc", "--lock.correctness.backend=jdbc", "--" + interval);
	}

	@ImportAutoConfiguration({ LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
			LockFencingAutoConfiguration.class })
	static class Bank {

		@DistributedLock(key = "account", mode = LockMode.CORRECTNESS)
		public void transfer() {
		}

	}

}
