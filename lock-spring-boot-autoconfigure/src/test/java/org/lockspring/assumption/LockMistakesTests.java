package org.lockspring.assumption;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.internal.report.Risk;
import org.lockspring.testing.LockMistakes;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@ExtendWith(OutputCaptureExtension.class)
class LockMistakesTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
		.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory");

	@Test
	void mistakeIsLoggedOnceAndListedWithTheAssumptions(CapturedOutput output) {
		this.runner.withPropertyValues("lock.correctness.unmet-assumptions=fail", "lock.on-mistake=warn")
			.run((context) -> {
				LockMistakes mistakes = LockMistakes.of(context);
				mistakes.reporter().refuse(Risk.CONSTANT_KEY, "Orders#ship key", "it is a constant", "Write #id");
				mistakes.reporter().refuse(Risk.CONSTANT_KEY, "Orders#ship key", "it is a constant", "Write #id");
				assertThat(output.getAll()).containsOnlyOnce("Orders#ship key: it is a constant. Write #id");
				LockAssumptions assumptions = context.getBean(LockAssumptions.class);
				assertThat(assumptions.latest()).singleElement().satisfies((entry) -> {
					assertThat(entry.statement()).isEqualTo("Orders#ship key: it is a constant");
					assertThat(entry.remedy()).startsWith("Write #id");
				});
				assertThat(assumptions.unmet()).as("what degrades the health").isEmpty();
			});
	}

	@Test
	void errorFailsEachTime() {
		this.runner.run((context) -> {
			for (int call = 0; call < 2; call++) {
				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(() -> LockMistakes.of(context)
						.reporter()
						.refuse(Risk.CONSTANT_KEY, "lock.ttl", "it has no unit", "Write 30s"))
					.withMessageStartingWith("lock.ttl: it has no unit. Write 30s");
			}
		});
	}

	@Test
	void numberOfRememberedMistakesIsBounded() {
		LockMistakes mistakes = LockMistakes.failing();
		for (int i = 0; i < 1100; i++) {
			String subject = "key " + i;
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> mistakes.reporter().refuse(Risk.CONSTANT_KEY, subject, "it is wrong", "Correct it"));
		}
		assertThat(mistakes.list()).hasSize(1000);
	}

}
