package org.lockspring.faults.checker;

import java.time.Duration;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.lockspring.faults.history.History;
import org.lockspring.faults.history.Injected;
import org.lockspring.faults.history.Operation;
import org.lockspring.faults.history.Outcome;
import org.lockspring.faults.workload.Backlog;

import static org.assertj.core.api.Assertions.assertThat;

/** Worker {@code a} is gone from 1000 to 7000 ms, so the bound ends at 5500. */
class TakeoverTests {

	private static final long MS = 1_000_000;

	private static final Operation STALLED = call("a", "k", 900L, 7100, "LockLostException");

	@Test
	void commitWithinTheBoundIsMeasured() {
		History history = history(STALLED, call("b", "k", 3500L, 5500, null));
		assertThat(Promise.TAKEOVER.violations(history)).isEmpty();
		assertThat(Takeover.inTransactions(history)).extracting(Takeover::delay)
			.containsExactly(Duration.ofMillis(4500));
	}

	@Test
	void commitAfterTheBoundIsAViolation() {
		assertThat(violations(STALLED, call("b", "k", 3500L, 5501, null)))
			.containsExactly("Nobody took 'k' over from a within 4500 ms (freeze)");
	}

	@Test
	void failedSkippedEarlierAndUnrelatedCallsAreNoProgress() {
		assertThat(violations(STALLED, call("b", "k", 2500L, 3500, "LockUnavailableException"),
				call("c", "k", null, 3000, null), call("d", "k", 500L, 1100, null),
				call("e", "other", 2000L, 2100, null)))
			.hasSize(1);
	}

	@Test
	void workerThatStallsBeforeItsBodyIsCheckedButNotCounted() {
		History history = history(call("a", "k", null, 7100, "LockLostException"));
		assertThat(Promise.TAKEOVER.violations(history)).hasSize(1);
		assertThat(Takeover.inTransactions(history)).isEmpty();
	}

	@Test
	void keyThatWasReleasedNeedsNoSuccessor() {
		assertThat(violations(call("a", "k", 500L, 900, null))).isEmpty();
	}

	@Test
	void workThatIsDoneForeverNeedsNoSecondCommit() {
		String key = Backlog.ITEM + 1;
		Operation stalled = call("a", key, 500L, 7100, null);
		assertThat(violations(stalled, call("b", key, null, 2600, null))).isEmpty();
		assertThat(violations(stalled, call("b", key, null, 2600, "LockUnavailableException"))).hasSize(1);
	}

	private static List<String> violations(Operation... operations) {
		return Promise.TAKEOVER.violations(history(operations));
	}

	private static History history(Operation... operations) {
		return new History(List.of(operations), List.of(), List.of(new Injected("freeze", 1000 * MS, 7000 * MS, "a")),
				7000 * MS, Duration.ZERO, Duration.ZERO, List.of());
	}

	private static Operation call(String worker, String key, @Nullable Long granted, long end, @Nullable String error) {
		Outcome outcome = (granted != null && error == null) ? Outcome.OK : Outcome.FAILED;
		return new Operation(worker, worker, "counter", List.of(key), 0, (granted != null) ? granted * MS : null,
				(granted != null) ? end * MS : null, end * MS, outcome, error, List.of());
	}

}
