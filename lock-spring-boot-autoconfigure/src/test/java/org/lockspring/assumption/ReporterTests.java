package org.lockspring.assumption;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LockMistakes;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/** Every report goes one way, and has an id under which it can be declared. */
@ExtendWith(OutputCaptureExtension.class)
class ReporterTests {

	private final ApplicationContextRunner failing = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
		.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory",
				"lock.on-mistake=fail");

	@Test
	void declarationThatTheMessageShowsSilencesOnlyThatRiskAndSubject() {
		List<Risk> risks = List.copyOf(EnumSet.allOf(Risk.class));
		List<String> declarations = new ArrayList<>();
		this.failing.run((context) -> risks.forEach((risk) -> {
			Throwable refusal = catchThrowable(() -> report(context, risk, risk + "#ship(long, String) key"));
			declarations.add(refusal.getMessage().replaceAll(".*add '(.*)' to (.*)", "$2=$1"));
		}));

		this.failing.withPropertyValues(declarations.toArray(String[]::new)).run((context) -> {
			risks.forEach((risk) -> report(context, risk, risk + "#ship(long, String) key"));
			assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty();
			for (int i = 1; i < risks.size(); i++) {
				Risk risk = risks.get(i);
				String subjectOfAnother = risks.get(i - 1) + "#ship()";
				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(() -> report(context, risk, subjectOfAnother));
			}
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "lock.intended.constant-key= other , Orders#* ",
			"lock.intended.constantKey[0]=Orders#ship", "lock.intended.constant_key=*" })
	void declarationMayBeSpelledInAnyWay(String declaration) {
		this.failing.withPropertyValues(declaration).run((context) -> {
			report(context, Risk.CONSTANT_KEY, "Orders#ship()");
			assertThat(LockMistakes.of(context).list()).isEmpty();
		});
	}

	@Test
	void misspelledIdIsReported() {
		this.failing.withPropertyValues("lock.intended.unused-tokn=*")
			.run((context) -> assertThat(LockMistakes.of(context).listWithSuspected()).singleElement()
				.asString()
				.contains("Write lock.intended.unused-token"));
	}

	@Test
	void templateOfTheApplicationFollowsItsProperties() {
		this.failing
			.withBean(LockTemplate.class, () -> new LockTemplate(new MemoryLockBackend(), new LockSettings("own")))
			.run((context) -> {
				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(() -> context.getBean(LockTemplate.class).execute("k", (lease) -> Stream.of("lazy")));

				assertThat(LockMistakes.of(context).listWithSuspected()).singleElement()
					.asString()
					.contains("lazy-result");
			});
	}

	@Test
	void keyIsLoggedButNotListed(CapturedOutput output) {
		this.failing.run((context) -> {
			Stream.of("user:ann", "user:bob")
				.forEach((key) -> context.getBean(LockTemplate.class)
					.execute(LockRequest.of(key).withMode(LockMode.CORRECTNESS), (lease) -> true));

			assertThat(output).contains("under lock 'user:ann'").doesNotContain("user:bob");
			assertThat(LockMistakes.of(context).listWithSuspected()).singleElement()
				.asString()
				.contains("unused-token")
				.doesNotContain("user:ann");
		});
	}

	@Test
	void floodOfOneRiskDoesNotHideAnother(CapturedOutput output) {
		Reporter reporter = new Reporter();
		for (int i = 0; i < 1100; i++) {
			Report report = new Report(Risk.BLANK_KEY_PART, true, "key" + i, "it is blank", "Fill it");
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> reporter.report(report, true));
		}
		reporter.warn(Risk.UNUSED_TOKEN, "Orders#ship", "it is unused", "Use it");

		assertThat(reporter.reports()).hasSize(1001);
		assertThat(output).contains("Orders#ship: it is unused");
	}

	@Test
	@Tag("extended")
	void templateThatIsNoBeanFailsAndSaysThatPropertiesNeedABean() {
		this.failing.withPropertyValues("lock.on-mistake=warn", "lock.intended.lazy-result=*").run((context) -> {
			try (LockTemplate locks = templateByHand()) {
				assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> returnStream(locks))
					.withMessageContainingAll("it returns a lazy Stream", "add 'unnamed' to lock.intended.lazy-result",
							"only beans follow the properties");
			}
		});
	}

	@ParameterizedTest
	@Tag("extended")
	@ValueSource(strings = { "lock.intended.lazy-result=LockTemplate", "lock.on-mistake=warn" })
	void templateThatIsDeclaredAsABeanFollowsTheProperties(String property) {
		ApplicationContextRunner application = this.failing.withBean(LockTemplate.class, ReporterTests::templateByHand);

		application.run((context) -> assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> returnStream(context.getBean(LockTemplate.class)))
			.withMessageEndingWith("add 'unnamed' to lock.intended.lazy-result"));
		application.withPropertyValues(property)
			.run((context) -> assertThat(returnStream(context.getBean(LockTemplate.class))).containsExactly("row"));
	}

	private static LockTemplate templateByHand() {
		return new LockTemplate(new MemoryLockBackend(), new LockSettings("test"));
	}

	private static Stream<String> returnStream(LockTemplate locks) {
		return locks.execute("report", (lease) -> Stream.of("row"));
	}

	private static void report(BeanFactory context, Risk risk, String subject) {
		context.getBean(Reporter.class).refuse(risk, subject, "it is wrong", "Correct it");
	}

}
