package org.lockspring.autoconfigure;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import javax.sql.DataSource;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.actuate.LockHealthIndicator;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.testing.UsesServer;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The health is DOWN exactly if a real lock fails. */
@UsesServer("h2")
class HealthProbeTests {

	private static final LockRequest FENCED = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private final ApplicationContextRunner contextRunner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class, LockAutoConfiguration.class,
				LockFencingAutoConfiguration.class, LockActuatorAutoConfiguration.class));

	@ParameterizedTest
	@ValueSource(strings = { "ALTER TABLE lock_entry ALTER COLUMN owner VARCHAR(40)",
			"ALTER TABLE lock_fence ALTER COLUMN owner VARCHAR(40)", "DROP TABLE lock_fence" })
	void isDownIfARealLockFails(String damage) {
		this.contextRunner.run((context) -> {
			context.getBean(LockAssumptions.class).use(LockMode.EFFICIENCY);
			execute(context, damage);
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> lock(context));
			assertThat(status(context)).isEqualTo(Status.DOWN);
		});
	}

	@Test
	void isUpIfAnotherProbeHasClaimedALaterToken() {
		this.contextRunner.run((context) -> {
			lock(context);
			assertThat(status(context)).isEqualTo(Status.UP);
			assertThat(execute(context, "UPDATE lock_fence SET token = 2 * token WHERE resource LIKE '%probe%'"))
				.isOne();
			assertThat(status(context)).isEqualTo(Status.UP);
		});
	}

	@Test
	void needsNoGuardIfRealLocksNeedNone() {
		this.contextRunner.withPropertyValues("lock.fencing.claim-on-acquire=false").run((context) -> {
			execute(context, "DROP TABLE lock_fence");
			lock(context);
			assertThat(status(context)).isEqualTo(Status.UP);
		});
	}

	@Test
	void guardOfTheApplicationSeesOnlyItsOwnResources() {
		List<String> claimed = new CopyOnWriteArrayList<>();
		this.contextRunner.withBean(FencingGuard.class, () -> (resource, token) -> claimed.add(resource))
			.run((context) -> {
				lock(context);
				assertThat(status(context)).isEqualTo(Status.UP);
				assertThat(claimed).containsExactly("application:{k}");
			});
	}

	private static void lock(ApplicationContext context) {
		context.getBean(LockTemplate.class).acquire(FENCED).close();
	}

	private static int execute(ApplicationContext context, String sql) {
		return new JdbcTemplate(context.getBean(DataSource.class)).update(sql);
	}

	private static Status status(ApplicationContext context) {
		return context.getBean(LockHealthIndicator.class).health().getStatus();
	}

}
