package org.lockspring.core;

import java.time.Duration;
import java.util.List;
import java.util.function.Function;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import reactor.core.publisher.Mono;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** A call with locks in both modes, of whose two stores one does not answer. */
class PartlyUnavailableTests {

	private final VirtualTime time = new VirtualTime();

	private final ControlledBackend efficiency = new ControlledBackend(new MemoryLockBackend());

	private final ControlledBackend correctness = new ControlledBackend(new MemoryLockBackend());

	private final LockTemplate template = new LockTemplate(
			new LockBackends(this.efficiency, this.correctness), new LockSettings("app", LongTtl.VALUE, Duration.ZERO,
					Duration.ofHours(1), OnLoss.FLAG, HandOverLimits.DEFAULT, OnUnavailable.RUN),
			List.of(), this.time, (event) -> {
			}, this.time);

	private final List<LockRequest> requests = List.of(LockRequest.of("a").withMode(LockMode.CORRECTNESS),
			LockRequest.of("b"), LockRequest.of("c").withMode(LockMode.CORRECTNESS), LockRequest.of("d"));

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void callRunsWithoutItsEfficiencyLocksButHoldsTheOthers(boolean reactive) {
		this.efficiency.cutOff = true;
		List<String> held = call(reactive,
				(last) -> CurrentLock.leases().stream().filter(LockLease::isValid).map(LockLease::key).toList());
		assertThat(held).containsExactly("c", "a");
		assertThat(this.efficiency.attempts).hasSize(1);
		assertThat(this.correctness.store.findAll("", 1)).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void callNeverRunsWithoutACorrectnessLock(boolean reactive) {
		this.correctness.cutOff = true;
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> call(reactive, (last) -> "ran"));
		this.efficiency.cutOff = true;
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> call(reactive, (last) -> "ran"));
	}

	private <T> T call(boolean reactive, Function<LockLease, T> work) {
		return !reactive ? this.template.executeAll(this.requests, work::apply)
				: new ReactiveLockTemplate(this.template)
					.executeAll(this.requests, (lease) -> Mono.just(work.apply(lease)))
					.blockLast();
	}

}
