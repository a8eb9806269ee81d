package org.lockspring.transaction.internal.fence;

import java.util.concurrent.Semaphore;

import org.jspecify.annotations.Nullable;

/**
 * Whether a borrower of one {@link SharedClaim}, on any thread, has recorded its commit.
 * If that claim is the only one of its token, the owner's rollback makes the guard forget
 * the token. An older holder could then overwrite the commit, unless it finds the record.
 * <p>
 * One record is enough. A borrower has the {@link #turn} to write it until its
 * transaction ends, because two transactions with snapshots would conflict on its row.
 */
final class InnerCommitRecord {

	private final Semaphore turn = new Semaphore(1);

	/** Written with the turn. */
	private volatile @Nullable Thread writer;

	/** Written with the turn. */
	private volatile boolean committed;

	/**
	 * Wait for the turn, and return whether the thread's transaction has to write the
	 * record. If so, it must call {@link #end}.
	 */
	boolean begin() {
		if (Thread.currentThread().equals(this.writer)) {
			return false;
		}
		this.turn.acquireUninterruptibly();
		if (this.committed) {
			this.turn.release();
			return false;
		}
		this.writer = Thread.currentThread();
		return true;
	}

	void end(boolean committed) {
		this.committed = committed;
		this.writer = null;
		this.turn.release();
	}

	boolean exists() {
		return this.committed;
	}

}
