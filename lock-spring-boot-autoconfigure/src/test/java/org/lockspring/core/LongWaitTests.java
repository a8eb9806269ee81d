package org.lockspring.core;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockHolder;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.backend.Acquisition;
import org.lockspring.core.internal.queue.Caller;
import org.lockspring.core.internal.queue.Effect;
import org.lockspring.core.internal.queue.Event;
import org.lockspring.core.internal.queue.LockStateMachine;
import org.lockspring.core.internal.queue.Owners;
import org.lockspring.core.internal.queue.Rules;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/** A caller that waits for long is reported, with the holder, once a minute. */
class LongWaitTests {

	private static final long SECOND = Duration.ofSeconds(1).toNanos();

	private final Owners owners = new Owners("billing");

	private final LockStateMachine line = new LockStateMachine("app:{k}",
			new Rules(HandOverLimits.DEFAULT.forQueues(), this.owners, Owners::holder, () -> 0.5, false));

	private final List<Long> reports = new ArrayList<>();

	private final List<LockHolder> holders = new ArrayList<>();

	private int requests;

	@Test
	void longWaitIsReportedOnceAMinute() {
		String owner = new Owners("orders@host-3 (pid 17)").get();
		TestCaller caller = new TestCaller(
				LockRequest.of("k").withTtl(Duration.ofSeconds(30)).withWaitTime(Duration.ofHours(1)));
		handle(new Event.Enter(caller), 0, owner);
		for (long now = this.line.next(); now < 150 * SECOND; now = this.line.next()) {
			handle(new Event.Tick(), now, owner);
		}
		assertThat(this.reports).containsExactly(10L, 70L, 130L);
		assertThat(this.holders).allSatisfy((holder) -> {
			assertThat(holder.instance()).isEqualTo("orders@host-3 (pid 17)");
			assertThat(holder.since()).isBetween(Instant.now().minusSeconds(60), Instant.now());
			assertThat(holder.remaining()).isBetween(Duration.ofSeconds(19), Duration.ofSeconds(20));
		});
	}

	@Test
	void waiterWhoseSignalsGetLostAsksEverySecond() {
		String owner = new Owners("orders").get();
		TestCaller caller = new TestCaller(
				LockRequest.of("k").withTtl(LongTtl.VALUE).withWaitTime(Duration.ofHours(1)));
		handle(new Event.Enter(caller), 0, owner);
		handle(new Event.Signal(), 0, owner);
		for (int second = 1; second <= 60; second++) {
			int before = this.requests;
			while (this.line.next() <= second * SECOND) {
				handle(new Event.Tick(), this.line.next(), owner);
			}
			assertThat(this.requests).as("requests after %d s", second).isGreaterThan(before);
		}
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void messageNamesTheWaitingThreadAndTheHolder(CapturedOutput output) {
		LockstepTime time = new LockstepTime();
		MemoryLockBackend store = time.store();
		LockRequest request = LockRequest.of("k").withWaitTime(Duration.ofMinutes(2));
		try (LockTemplate holder = time.template(store, new LockSettings("app"));
				LockTemplate other = time.template(store, new LockSettings("app"))) {
			LockLease held = holder.acquire("k");
			Future<?> waiting = time.start(() -> {
				Thread.currentThread().setName("patient caller");
				return other.execute(request, (lease) -> null);
			});
			time.advance(Duration.ofSeconds(10).minusNanos(1));
			assertThat(output.getOut()).doesNotContain("'patient caller'");
			// The report comes with the next request for the lock
			time.advance(Duration.ofSeconds(1));
			held.close();
			time.advance(Duration.ofSeconds(1));
			assertThat(waiting).succeedsWithin(Duration.ZERO);
		}
		// The age of the holder's entry comes from the wall clock
		assertThat(output.getOut().lines().filter((line) -> line.contains("'patient caller'"))).singleElement()
			.asString()
			.containsPattern(
					"WARN.*Thread 'patient caller' has waited for lock 'k' for 10 s: held by app@.* for \\d+ s, "
							+ "ends in ");
	}

	private void handle(Event event, long now, String owner) {
		for (Effect effect : this.line.on(event, now)) {
			if (effect instanceof Effect.Acquire acquire) {
				this.requests++;
				handle(new Event.Answered(acquire.attempt(), new Acquisition.Busy(Duration.ofSeconds(20), owner), null,
						now), now, owner);
			}
			else if (effect instanceof Effect.ReportWait report) {
				this.reports.add(now / SECOND);
				this.holders.add(report.holder());
			}
		}
	}

	private record TestCaller(LockRequest request) implements Caller {

		@Override
		public long deadline() {
			return Duration.ofHours(1).toNanos();
		}

	}

}
