package org.lockspring.annotation;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Keys and placeholders that are refused without any setting, and those that are not. */
@Tag("extended")
class KeyRefusalTests {

	private static ApplicationContextRunner tickets(String key) {
		return Locks.application(Tickets.class).withPropertyValues("key=" + key);
	}

	private static ApplicationContextRunner payments(String key) {
		return WorkOnceStartTests.withDatabase(Payments.class).withPropertyValues("key=" + key);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
			event:{id}                      | event:7
			id                              | 7
			T(Math).abs(-7)                 | 7
			T(Users).id()                   | 7
			#{'ticket:#id'}                 | ticket:7
			user:T(Users).id()              | user:7
			'ticket:#id'                    | ticket:7
			'#id'                           | 7
			'ticket:#p0:#inventory'         | ticket:7:north
			'ticket:#id:' + #inventory      | ticket:7:north
			#{'ticket:#id'}:#{#inventory}   | ticket:7:north
			'ticket:#id'.toUpperCase()      | TICKET:7
			""")
	void constantThatWasMeantToVaryIsRefusedAndItsCorrectionWorks(String key, String intended) {
		tickets(key).run((refused) -> {
			String corrected = Locks.refusal(refused).getMessage().replaceFirst("(?s).*Write \"([^\"]*)\".*", "$1");
			tickets(corrected)
				.run((context) -> assertThat(context.getBean(Tickets.class).sell("7", "north")).isEqualTo(intended));
		});
	}

	@Test
	void unknownClassNeedsItsPackage() {
		tickets("T(Nobody).id()")
			.run((context) -> assertThat(Locks.refusal(context)).hasMessageContaining("fully qualified"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "inventory", "sync:inventory", "'channel:#general'", "'ticket:#id'.replace('#id', #id)",
			"'it''s #1:' + #id" })
	void intendedKeyStarts(String key) {
		tickets(key).run((context) -> assertThat(reports(context)).isEmpty());
	}

	@ParameterizedTest
	@CsvSource({ "inventory, #{#inventory}", "sync:inventory, sync:#{#inventory}" })
	void nameOfAParameterIsRefusedWithOnce(String key, String corrected) {
		payments(key)
			.run((context) -> assertThat(Locks.refusal(context)).hasMessageContaining("Write \"" + corrected + "\""));
		payments(corrected)
			.run((context) -> assertThat(context.getBean(Payments.class).pay("north")).endsWith("north"));
	}

	@Test
	void blankPartIsNoMistakeWithoutOnce() {
		tickets("ticket:#{#id}:#{'%s'.formatted(#inventory)}").run((context) -> {
			assertThat(context.getBean(Tickets.class).sell("", null)).isEqualTo("ticket::null");
			assertThat(reports(context)).isEmpty();
		});
	}

	@Test
	void blankPartIsRefusedWithOnce() {
		payments("pay:#{#inventory}").run((context) -> assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> context.getBean(Payments.class).pay(""))
			.withMessageContainingAll("would count for all", "(#inventory ?: '')"));
		payments("pay:#{(#inventory ?: '')}")
			.run((context) -> assertThat(context.getBean(Payments.class).pay("")).isEqualTo("pay:"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "ttl", "wait", "once" })
	void emptyPlaceholderIsRefusedWithOnce(String property) {
		payments("pay").withPropertyValues(property + "=")
			.run((context) -> assertThat(Locks.refusal(context)).hasMessageContainingAll("is empty",
					"write ${" + property + ":}"));
	}

	@Test
	void emptyPlaceholderInAKeyIsRefusedWithOnce() {
		WorkOnceStartTests.withDatabase(RegionalPayments.class)
			.withPropertyValues("region=")
			.run((context) -> assertThat(Locks.refusal(context)).hasMessageContaining("write ${region:}"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "region", "ttl", "wait" })
	void emptyPlaceholderThatLosesNothingIsAWarning(String property) {
		Locks.application(Reports.class)
			.withPropertyValues(property + "=")
			.run((context) -> assertThat(reports(context)).singleElement().matches((report) -> !report.error()));
	}

	@Test
	void emptyMinHoldIsRefused() {
		Locks.application(Reports.class)
			.withPropertyValues("hold=")
			.run((context) -> assertThat(Locks.refusal(context)).hasMessageContaining("write ${hold:}"));
	}

	private static List<Report> reports(ConfigurableApplicationContext context) {
		return context.getBean(Reporter.class).reports();
	}

	public static final class Users {

		private Users() {
		}

		public static String id() {
			return "7";
		}

	}

	static class Tickets {

		@DistributedLock("${key}")
		public String sell(String id, String inventory) {
			return CurrentLock.lease().key();
		}

	}

	static class Payments {

		@DistributedLock(key = "${key}", mode = LockMode.CORRECTNESS, once = "${once:forever}", ttl = "${ttl:30s}",
				waitTime = "${wait:1s}")
		public String pay(String inventory) {
			return CurrentLock.lease().key();
		}

	}

	static class RegionalPayments {

		@DistributedLock(key = "pay:${region}", mode = LockMode.CORRECTNESS, once = "forever")
		public void pay() {
		}

	}

	static class Reports {

		@DistributedLock(key = "report:${region:eu}", ttl = "${ttl:30s}", waitTime = "${wait:1s}",
				minHold = "${hold:1s}")
		public void print() {
		}

	}

}
