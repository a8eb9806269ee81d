package org.lockspring.faults.worker;

import org.junit.jupiter.api.Test;
import org.lockspring.LockLostException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockUnavailableException;
import org.lockspring.faults.history.Outcome;

import static org.assertj.core.api.Assertions.assertThat;

class ShiftTests {

	private static final LockLostException LOST = new LockLostException("lost");

	@Test
	void outageIsUnknownOnlyIfItReportsAnEarlierCommit() {
		Exception outage = new LockUnavailableException("down", null, true);
		assertThat(Shift.outcome(outage, true)).isEqualTo(Outcome.FAILED);
		outage.addSuppressed(new LockOutcomeUnknownException("committed", new IllegalStateException()));
		assertThat(Shift.outcome(outage, true)).isEqualTo(Outcome.UNKNOWN);
	}

	@Test
	void lostLockMeansThatNothingWasWritten() {
		assertThat(Shift.outcome(LOST, true)).isEqualTo(Outcome.FAILED);
		assertThat(Shift.outcome(LOST, false)).isEqualTo(Outcome.FAILED);
	}

	@Test
	void lostLockWithAnUnknownOutcomeMayHaveWritten() {
		Exception unknown = new LockOutcomeUnknownException("unknown", LOST);
		assertThat(Shift.outcome(unknown, true)).isEqualTo(Outcome.UNKNOWN);
		assertThat(Shift.outcome(unknown, false)).isEqualTo(Outcome.UNKNOWN);
	}

	@Test
	void storeThatFailsMeansThatNothingWasWrittenOnlyInATransaction() {
		Exception unavailable = new LockUnavailableException("down", null, true);
		assertThat(Shift.outcome(unavailable, true)).isEqualTo(Outcome.FAILED);
		assertThat(Shift.outcome(unavailable, false)).isEqualTo(Outcome.UNKNOWN);
	}

}
