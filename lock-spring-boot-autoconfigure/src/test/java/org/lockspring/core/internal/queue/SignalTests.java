package org.lockspring.core.internal.queue;

import java.time.Duration;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockRequest;
import org.lockspring.backend.Acquisition;

import static org.assertj.core.api.Assertions.assertThat;

/** The signal of a release wakes a waiting process, however long it has been running. */
@Tag("extended")
class SignalTests {

	@ParameterizedTest
	@ValueSource(longs = { 0, 40, 120, 60 * 24 * 365 })
	void processAsksAgainAtOnceAfterMinutesOfUptime(long minutes) {
		long now = Duration.ofMinutes(minutes).toNanos();
		Duration wait = Duration.ofMinutes(1);
		LockStateMachine line = new LockStateMachine("app:{k}", Lines.rules(Lines.LIMITS));
		Caller caller = new TestCaller(LockRequest.of("k").withTtl(wait).withWaitTime(wait), now + wait.toNanos());
		Effect.Acquire request = (Effect.Acquire) line.on(new Event.Enter(caller), now).get(0);
		line.on(new Event.Answered(request.attempt(), new Acquisition.Busy(null, null), null, now), now);
		assertThat(line.on(new Event.Signal(), now)).singleElement().isInstanceOf(Effect.Acquire.class);
	}

	private record TestCaller(LockRequest request, long deadline) implements Caller {
	}

}
