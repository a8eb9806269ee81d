package org.lockspring.core;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.internal.report.AlreadyLogged;
import org.lockspring.testing.LongTtl;
import reactor.core.publisher.Mono;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** What the log says while a store is unavailable. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class OutageLogTests {

	private final VirtualTime time = new VirtualTime();

	private final ControlledBackend store = new ControlledBackend(this.time.store());

	private final LockTemplate template = new LockTemplate(
			new LockBackends(this.store, this.time.store()), new LockSettings("app", LongTtl.VALUE, Duration.ZERO,
					Duration.ofHours(1), OnLoss.FLAG, HandOverLimits.DEFAULT, OnUnavailable.RUN),
			List.of(), this.time, (event) -> {
			}, this.time);

	private int calls;

	@AfterEach
	void close() {
		this.store.cutOff = false;
		this.template.close();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void eachOutageLogsItsBeginningACountEachMinuteAndItsEnd(boolean reactive, CapturedOutput output) {
		for (int outage = 0; outage < 2; outage++) {
			for (int second = 0; second < 300; second += 10) {
				this.store.cutOff = second <= 150;
				call(reactive);
			}
			assertThat(lines(output).skip(4L * outage)).satisfiesExactly(
					(line) -> assertThat(line).contains("WARN", "Running without lock", "The store is cut off"),
					(line) -> assertThat(line).contains("WARN", "continues after 60 s (skipped locks: 7)"),
					(line) -> assertThat(line).contains("WARN", "continues after 120 s (skipped locks: 13)"),
					(line) -> assertThat(line).contains("INFO", "has ended after 150 s (skipped locks: 16)"));
		}
	}

	@Test
	void storeThatFailsEveryOtherCallHasOneOutage(CapturedOutput output) {
		for (int second = 0; second < 180; second += 10) {
			this.store.cutOff = !this.store.cutOff;
			call(false);
		}
		assertThat(lines(output)).hasSize(3).allMatch((line) -> line.contains("WARN"));
	}

	@Test
	void eachKindOfFailureIsLoggedOnceAndCounted(CapturedOutput output) {
		List<LockLease> leases = Stream.of("a", "b", "c")
			.map(LockRequest::of)
			.map(this.template::acquireDetached)
			.toList();
		this.store.cutOff = true;
		for (LockLease lease : leases) {
			lease.close();
			assertThatExceptionOfType(LockUnavailableException.class)
				.isThrownBy(() -> this.template.acquireDetached(next()))
				.matches(AlreadyLogged::marks);
			call(false);
		}
		this.store.cutOff = false;
		this.time.advance(Duration.ofMinutes(1));
		call(false);
		assertThat(lines(output)).satisfiesExactly((line) -> assertThat(line).contains("'a' could not be released"),
				(line) -> assertThat(line).contains("- The store is cut off"),
				(line) -> assertThat(line).contains("Running without lock"),
				(line) -> assertThat(line).contains("(failed releases: 3, failed calls: 3, skipped locks: 3)"));
	}

	@Test
	void lockInAnotherStoreDoesNotEndTheOutage(CapturedOutput output) {
		this.store.cutOff = true;
		call(false);
		this.time.advance(Duration.ofMinutes(2));
		this.template.execute(next().withMode(LockMode.CORRECTNESS), LockLease::fencingToken);
		assertThat(lines(output)).hasSize(1);
	}

	@Test
	void callThatFailsOnTheConfigurationIsNoOutage(CapturedOutput output) {
		this.store.onRequest = () -> {
			throw new LockUnavailableException("Wrong password", null, false);
		};
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> this.template.acquireDetached(next()))
			.matches((ex) -> !AlreadyLogged.marks(ex));
		assertThat(lines(output)).isEmpty();
	}

	private void call(boolean reactive) {
		if (reactive) {
			new ReactiveLockTemplate(this.template).executeAll(List.of(next()), (lease) -> Mono.just(true)).blockLast();
		}
		else {
			this.template.execute(next(), (lease) -> true);
		}
		this.time.advance(Duration.ofSeconds(10));
	}

	private LockRequest next() {
		return LockRequest.of("k" + this.calls++);
	}

	private static Stream<String> lines(CapturedOutput output) {
		return output.getOut().lines().filter((line) -> line.contains("'controlled'") || line.contains("cut off"));
	}

}
