package org.lockspring;

import java.util.List;

import org.lockspring.fencing.StaleFencingTokenException;

/**
 * A lease that knows where it is used, and whether anything has been committed under it.
 * Applications need only {@link #recordWrite}, for a resource that they fence themselves.
 *
 * @since 0.1.0
 */
public interface TrackedLease extends LockLease {

	/**
	 * Called before {@link CurrentLock#attach} binds this lease to the calling thread.
	 * @throws RuntimeException if the thread must not work under this lease
	 */
	default void entering() {
	}

	/**
	 * Called when the thread that has attached this lease has unbound it.
	 * @throws RuntimeException if its pending writes are refused
	 */
	default void left() {
	}

	/**
	 * Note that a write of the critical section has been committed, or may have been.
	 * @param fenced whether the critical section consists of it, and a guard has checked
	 * the fencing token in it
	 */
	default void committed(boolean fenced) {
	}

	/**
	 * Return how often something has been {@linkplain #committed committed}.
	 * @return a number that never decreases
	 */
	default long commits() {
		return 0;
	}

	/**
	 * Return the exception for the caller of code that has failed under this lease. It
	 * must not say that nothing was committed if something was.
	 * @param failure the exception of the code
	 * @param commitsBefore the {@link #commits()} when the code began
	 * @return a {@link LockOutcomeUnknownException} that the exception has caused, or the
	 * same exception. If {@link RetryableLockFailures} would match it after a commit, it
	 * suppresses a {@code LockOutcomeUnknownException}
	 */
	default RuntimeException outcome(RuntimeException failure, long commitsBefore) {
		if (commits() <= commitsBefore) {
			return failure;
		}
		String committed = "An earlier transaction of the critical section has committed, or a fenced write has been "
				+ "accepted. Check the data before you repeat the call, or do everything in one transaction";
		if (failure instanceof LockLostException || failure instanceof StaleFencingTokenException) {
			return new LockOutcomeUnknownException(failure.getMessage() + ". " + committed, failure);
		}
		if (new RetryableLockFailures().test(failure)) {
			// Callers catch a busy lock or an outage by its type, which must not change
			failure.addSuppressed(new LockOutcomeUnknownException(committed));
		}
		return failure;
	}

	/**
	 * Note a write that no rollback undoes. If one of the locks is lost afterwards, its
	 * caller gets a {@link LockOutcomeUnknownException}.
	 * @param leases the leases under which it was made, usually
	 * {@link CurrentLock#leases()}
	 */
	static void recordWrite(List<? extends LockLease> leases) {
		for (LockLease lease : leases) {
			if (lease instanceof TrackedLease tracked && lease.mode() == LockMode.CORRECTNESS) {
				tracked.committed(false);
			}
		}
	}

}
