package org.lockspring.jdbc.internal.fence;

import java.time.Duration;
import java.util.function.BooleanSupplier;

import org.lockspring.LockUnavailableException;
import org.lockspring.jdbc.internal.DriverSessions;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.fence.InnoDbInspection.Activity;
import org.lockspring.jdbc.internal.fence.InnoDbInspection.Owner;
import org.lockspring.jdbc.internal.fence.InnoDbInspection.Row;
import org.lockspring.transaction.internal.ClaimStatus;

/**
 * One part of {@link WitnessRows}. InnoDB keeps its lock throughout a rollback, which can
 * take long, so a borrower also looks at what the owner's session is doing.
 *
 * @param connection the id of that session
 * @param user its user, or empty if that is unknown
 */
record InnoDbWitness(InnoDbInspection inspection, WitnessRows rows, long part, long connection,
		String user) implements Witness {

	private static final Duration MAX_WAIT = Duration.ofSeconds(10);

	private static final Duration PAUSE = Duration.ofMillis(100);

	@Override
	public ClaimStatus ask(JdbcSession session, BooleanSupplier confirmed) {
		ClaimDeadline deadline = ClaimDeadline.after(MAX_WAIT);
		while (true) {
			Owner owner = this.inspection.findOwner(session, this.connection);
			Row row = this.inspection.test(session, this.rows.parameters(this.part));
			if (row != Row.LOCKED) {
				return withoutLock(session, owner, row);
			}
			if (owner.activity() != Activity.BUSY) {
				return withLock(session, owner.activity(), confirmed);
			}
			// The statement may be a deadlock's victim. Only a successor could profit
			if (confirmed.getAsBoolean()) {
				return ClaimStatus.HELD;
			}
			if (deadline.hasPassed()) {
				throw new LockUnavailableException(("Another transaction is open under the same lock, which the "
						+ "store does not confirm, and its connection was busy for %d s. Perhaps it waits for a row that this transaction has changed. "
						+ "Let the threads that share a lease change different rows, or work one after the other")
					.formatted(MAX_WAIT.toSeconds()), null, true);
			}
			deadline.pause(PAUSE);
		}
	}

	private ClaimStatus withLock(JdbcSession session, Activity activity, BooleanSupplier confirmed) {
		return switch (activity) {
			case IDLE -> ClaimStatus.HELD;
			case KILLED -> ClaimStatus.LOST;
			case HIDDEN, BUSY -> confirmed.getAsBoolean() ? ClaimStatus.HELD : ClaimStatus.DOUBTFUL;
			// A user sees all its own sessions
			case UNLISTED -> (!this.user.isEmpty() && this.user.equals(session.withConnection(DriverSessions::user)))
					? ClaimStatus.LOST : ClaimStatus.NONE;
		};
	}

	private ClaimStatus withoutLock(JdbcSession session, Owner owner, Row row) {
		boolean lasting = this.part == WitnessRows.LASTING;
		if (row == Row.UNKNOWN || (row == Row.ABSENT && owner.mayBeElsewhere())) {
			return ClaimStatus.NONE;
		}
		// The borrower has locked the row or its gap now
		this.rows.spoil();
		if (lasting) {
			// A proxy that hides the owner may have sent the test to a replica
			return (owner.activity() == Activity.HIDDEN || (row == Row.ABSENT && owner.activity() == Activity.UNLISTED))
					? ClaimStatus.DOUBTFUL : ClaimStatus.LOST;
		}
		// After a rollback to a savepoint, the owner's next claim may wait for that gap
		return (owner.activity() != Activity.KILLED
				&& this.inspection.test(session, this.rows.parameters(WitnessRows.RENAMED)) == Row.LOCKED)
						? ClaimStatus.NONE : ClaimStatus.DOUBTFUL;
	}

}
