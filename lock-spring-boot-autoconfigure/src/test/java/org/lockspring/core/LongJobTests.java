package org.lockspring.core;

import java.time.Duration;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.autoconfigure.LockAutoConfiguration;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/** What the migration guide says about a job that was protected for four hours. */
@Tag("extended")
class LongJobTests {

	@ParameterizedTest
	@CsvSource({ "lock.ttl=30s, PT59M, true", "lock.ttl=30s, PT61M, false", "lock.renewal.max-hold=4h, PT4H, true" })
	void lockEndsAfterAnHourUnlessTheLimitIsRaised(String property, Duration job, boolean held) {
		new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
			.withPropertyValues("lock.efficiency.backend=memory", property)
			.run((context) -> {
				VirtualTime time = new VirtualTime();
				try (LockTemplate locks = time.template(time.store(), context.getBean(LockSettings.class))) {
					boolean valid = locks.execute("job", (lease) -> {
						time.advance(job);
						return lease.isValid();
					});
					assertThat(valid).isEqualTo(held);
				}
			});
	}

}
