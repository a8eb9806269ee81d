package org.lockspring.laws;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.lockspring.LockLostException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockUnavailableException;
import org.lockspring.SenderLockException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.laws.Journal.Entry;
import org.lockspring.laws.Takeover.Step;

/**
 * Compares three runs of a {@link Takeover} program.
 *
 * @param stalled the run that the successor interrupts
 * @param undisturbed a run that keeps its lock
 * @param reference a run without a lock
 */
record TakeoverOracle(Program<Step> program, TakeoverSuccessor successor, TakeoverRun stalled, TakeoverRun undisturbed,
		TakeoverRun reference) {

	Verdict verdict() {
		if (this.stalled.leftTrace || this.undisturbed.leftTrace) {
			return violates("no trace");
		}
		if (!isTransparent(this.undisturbed)) {
			return violates("transparency");
		}
		if (!this.successor.hasStarted()) {
			return isTransparent(this.stalled) ? Verdict.holds("transparent") : violates("transparency");
		}
		boolean committed = this.successor.read != null && this.successor.failure == null;
		List<Integer> disordered = disordered(committed);
		if (!disordered.isEmpty()) {
			return violates("serial order");
		}
		Verdict outcome = outcome();
		if (outcome.violated()) {
			return outcome;
		}
		if (!committed) {
			return refusal();
		}
		return Verdict.holds((this.stalled.stalledInTransaction ? "ended, " : "overtaken, ") + outcome.label());
	}

	/** Return the journals that the holder has changed after the successor's read. */
	private List<Integer> disordered(boolean committed) {
		List<String> expected = committed
				? this.successor.read.stream().map((read) -> read + TakeoverSuccessor.DIGIT).toList() : written();
		return IntStream.rangeClosed(1, expected.size())
			.filter((id) -> !this.stalled.journals.get(id - 1).equals(expected.get(id - 1)))
			.boxed()
			.toList();
	}

	private Verdict refusal() {
		if (this.program.has(Entry.SENDER) && this.successor.failure instanceof LockUnavailableException) {
			return Verdict.holds("limit: a receiver is not ended");
		}
		if (this.stalled.exempt && this.successor.failure instanceof LockUnavailableException) {
			return Verdict.holds("limit: spared for an inner callback");
		}
		return (this.successor.meetsTrailingWrites && this.successor.read != null)
				? Verdict.holds("limit: a callback's writes block the successor") : violates("progress");
	}

	private boolean isTransparent(TakeoverRun run) {
		return run.outcome().equals(this.reference.outcome()) && run.journals.equals(this.reference.journals);
	}

	private Verdict outcome() {
		RuntimeException failure = this.stalled.failure;
		if (failure instanceof LockOutcomeUnknownException) {
			return Verdict.holds("outcome unknown");
		}
		if (failure instanceof LockLostException || failure instanceof StaleFencingTokenException
				|| (failure instanceof SenderLockException && this.program.has(Entry.SENDER))) {
			return String.join("", written()).isEmpty() ? Verdict.holds("nothing committed")
					: violates("honest outcome");
		}
		if (failure == null) {
			return (written().equals(this.reference.journals) || !this.stalled.ignored.isEmpty())
					? Verdict.holds("returned") : violates("honest outcome");
		}
		// Nobody ends a callback, so its own write can meet the successor's
		if (Takeover.joinsCompleted(this.program) && failure.getCause() instanceof SQLException error
				&& "40001".equals(error.getSQLState())) {
			if (String.join("", written()).isEmpty()) {
				return Verdict.holds("conflict, nothing committed");
			}
			// After a commit, a refusal keeps its type, but must rule out a retry
			return Stream.of(failure.getSuppressed()).anyMatch(LockOutcomeUnknownException.class::isInstance)
					? Verdict.holds("conflict, outcome unknown") : violates("honest outcome");
		}
		return (failure instanceof ArithmeticException) ? Verdict.holds("own exception")
				: violates("exception type, with " + this.stalled.outcome());
	}

	private List<String> written() {
		return this.stalled.journals.stream().map((journal) -> journal.replace(TakeoverSuccessor.DIGIT, "")).toList();
	}

	private Verdict violates(String law) {
		return Verdict.violates(law, "holder: %s; successor: %s; undisturbed: %s; without the lock: %s"
			.formatted(this.stalled, this.successor, this.undisturbed, this.reference));
	}

}
