package org.lockspring.annotation;

import java.time.Duration;
import java.util.Map;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.internal.method.PlannedLock;
import org.lockspring.core.LockSettings;
import org.lockspring.testing.LockMistakes;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.util.ReflectionUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Durations in the attributes of an annotation.
 */
class LockDurationTests {

	private final LockSettings settings = new LockSettings("test", Duration.ofMinutes(5), Duration.ofSeconds(2));

	@ParameterizedTest
	@CsvSource(nullValues = "null", textBlock = """
			30s,                30000
			PT30S,              30000
			30,                 30
			1m30s,              90000
			24h,                86400000
			10ms,               10
			${jobs.ttl:30s},    30000
			${jobs.known},      7000
			'',                 null
			${jobs.empty:},     null
			""")
	void everyFormOfADurationIsUnderstood(String text, Long millis) throws Exception {
		Duration expected = (millis != null) ? Duration.ofMillis(millis) : null;
		assertThat(parse(text, "", "").request().ttl()).isEqualTo((expected != null) ? expected : this.settings.ttl());
		assertThat(parse("24h", text, "").request().waitTime())
			.isEqualTo((expected != null) ? expected : this.settings.waitTime());
		assertThat(parse("24h", "", text).request().minHold()).isEqualTo((expected != null) ? expected : Duration.ZERO);
	}

	@ParameterizedTest
	@ValueSource(strings = { "abc", "-1s", "0s", "9ms", "0", "PT-5S", "365d1ms", "366d", "30 s", "1y",
			"99999999999999999999s", "9223372036854775807s", "9223372036854775807", "1.5s", "${jobs.unknown}", "P1D1H",
			"500us", "1ns" })
	void anUnusableTtlIsRefused(String text) {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> parse(text, "", ""))
			.satisfies((ex) -> assertThat(ex.getSubject()).isEqualTo("LockDurationTests.Job#run(String) ttl"))
			.satisfies((ex) -> assertThat(ex.getRemedy()).isNotEmpty())
			.withMessageContaining(text);
	}

	@ParameterizedTest
	@ValueSource(strings = { "abc", "-1s", "365d1ms", "${jobs.unknown}" })
	void unusableWaitTimeAndMinHoldAreRefused(String text) {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> parse("", text, ""))
			.satisfies((ex) -> assertThat(ex.getSubject()).isEqualTo("LockDurationTests.Job#run(String) waitTime"));
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> parse("", "", text))
			.satisfies((ex) -> assertThat(ex.getSubject()).isEqualTo("LockDurationTests.Job#run(String) minHold"));
	}

	@Test
	void waitTimeIsAtMostADay() {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> parse("", "24h1ms", ""));
	}

	@Test
	void ttlAndMinHoldCanBeAYear() throws Exception {
		LockRequest request = parse("365d", "", "365d").request();
		assertThat(request.ttl()).isEqualTo(Duration.ofDays(365)).isEqualTo(request.minHold());
	}

	@Test
	void zeroIsAValidWaitTimeAndMinHold() throws Exception {
		LockRequest request = parse("", "0s", "0").request();
		assertThat(request.waitTime()).isZero();
		assertThat(request.minHold()).isZero();
	}

	@Test
	void minHoldLongerThanTheTtlIsRefusedWithBothValues() throws Exception {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> parse("5m", "", "10m"))
			.withMessageContaining("PT10M")
			.withMessageContaining("PT5M");
		assertThat(parse("", "", "5m").request().minHold()).isEqualTo(Duration.ofMinutes(5));
	}

	@Test
	void thePropertiesCompleteAnAnnotation() throws Exception {
		PlannedLock lock = parse("", "", "");
		assertThat(lock.request().withTransaction("")).isEqualTo(LockRequest.of("job")
			.withTtl(this.settings.ttl())
			.withWaitTime(this.settings.waitTime())
			.withCaller("LockDurationTests.Job#run")
			.withName("job"));
		assertThat(lock.onBusy()).isEqualTo(OnBusy.THROW);
	}

	@Test
	void everyAttributeIsRead() throws Exception {
		LockRequest request = Locks.methods(new DefaultListableBeanFactory())
			.get(Job.class.getMethod("all"), Job.class)
			.locks()
			.get(0)
			.request();
		assertThat(request.withTransaction(""))
			.isEqualTo(new LockRequest("all", LockMode.CORRECTNESS, Duration.ofSeconds(3), Duration.ofSeconds(2),
					Duration.ofSeconds(1), false, null, 1, "LockDurationTests.Job#all", "", "all"));
	}

	@Test
	void unusableDurationStopsTheApplication() {
		Locks.application(BadlyTimed.class)
			.run((context) -> assertThat(Locks.refusal(context).getSubject())
				.isEqualTo("LockDurationTests.BadlyTimed#ship() ttl"));
		Locks.application(BadlyTimed.class)
			.withPropertyValues("ship.ttl=30s")
			.run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	void minHoldRaisesTheDefaultTtl() throws Exception {
		assertThat(parse("", "", "301s").request().ttl()).isEqualTo(Duration.ofSeconds(301));
		assertThat(parse("", "", "1s").request().ttl()).isEqualTo(Duration.ofMinutes(5));
		Locks.application(LongHold.class)
			.withPropertyValues("lock.ttl=30s")
			.run((context) -> assertThat(context).hasNotFailed());
	}

	private PlannedLock parse(String ttl, String waitTime, String minHold) throws Exception {
		MockEnvironment environment = new MockEnvironment().withProperty("jobs.known", "7s");
		DefaultListableBeanFactory beanFactory = new DefaultListableBeanFactory();
		beanFactory.addEmbeddedValueResolver(environment::resolveRequiredPlaceholders);
		beanFactory.registerSingleton("settings", this.settings);
		return Locks.methods(beanFactory, LockMistakes.warning().reporter())
			.prepare(annotation(ttl, waitTime, minHold), ReflectionUtils.findMethod(Job.class, "run", String.class),
					Job.class);
	}

	private static MergedAnnotation<DistributedLock> annotation(String ttl, String waitTime, String minHold) {
		return MergedAnnotation.of(DistributedLock.class,
				Map.of("key", "job", "ttl", ttl, "waitTime", waitTime, "minHold", minHold));
	}

	static class Job {

		public void run(String argument) {
		}

		@DistributedLock(key = "all", mode = LockMode.CORRECTNESS, ttl = "3s", waitTime = "2s", minHold = "1s",
				autoRenew = false)
		public void all() {
		}

	}

	static class BadlyTimed {

		@DistributedLock(key = "ship", ttl = "${ship.ttl:0s}")
		public void ship() {
		}

	}

	static class LongHold {

		@DistributedLock(key = "hold", minHold = "1m")
		public void run() {
		}

	}

}
