package org.lockspring.assumption;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.Assumption.Finding;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** An assumption that a custom store states without an id, and its declaration. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class AssumptionIdTests {

	private static final String ID = "consul-keeps-its-sessions";

	private static final List<Assumption> STATED = List.of(
			new Assumption("Consul keeps its sessions, also in a failover", Finding.VIOLATED, "", "two holders", "")
				.withEvidence(false, "it has one server")
				.withRisk("two holders", "Run three servers"),
			Assumption.unchecked("Agents respond").withEvidence(true, ""));

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
		.withBean(LockAssumptions.Source.class, () -> new LockAssumptions.Source("my store", (mode) -> STATED))
		.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory",
				"lock.assumptions.interval=10ms");

	@Test
	void warningAndListShowTheId(CapturedOutput output) {
		this.runner.run((context) -> {
			assertThat(checked(context).unmet()).extracting("id").containsExactly(ID);
			assertThat(output).containsOnlyOnce("add '" + ID + "' to lock.intended.unmet-assumption");
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { ID, "consul-*", "my store", "*" })
	void idOrStoreDeclaresIt(String declared, CapturedOutput output) {
		this.runner.withPropertyValues("lock.intended.unmet-assumption=" + declared).run((context) -> {
			assertThat(checked(context).unmet()).isEmpty();
			assertThat(output).doesNotContain("lock.intended");
		});
	}

	/** A check has logged its results when the next one has replaced them. */
	@SuppressWarnings("ReferenceEquality") // two checks have equal results
	private static LockAssumptions checked(AssertableApplicationContext context) {
		LockAssumptions assumptions = context.getBean(LockAssumptions.class);
		assumptions.use(LockMode.EFFICIENCY);
		assumptions.start();
		await().until(() -> last(assumptions) != null);
		Object first = last(assumptions);
		await().until(() -> last(assumptions) != first);
		return assumptions;
	}

	private static Object last(LockAssumptions assumptions) {
		return assumptions.latest().stream().reduce((earlier, later) -> later).orElse(null);
	}

}
