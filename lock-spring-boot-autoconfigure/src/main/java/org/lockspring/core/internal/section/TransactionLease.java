package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.fencing.FencingToken;
import org.lockspring.internal.ManagedLease;

/**
 * The lease of a lock that belongs to a transaction. Nothing can end it before the
 * transaction does.
 */
final class TransactionLease implements ManagedLease {

	/** No lease of a store lasts longer. */
	private static final Duration LONGEST = Duration.ofDays(365);

	private final LockRequest request;

	private final String name;

	private final FencingToken token;

	private final Thread thread = Thread.currentThread();

	private final AtomicLong commits = new AtomicLong();

	private volatile boolean ended;

	TransactionLease(LockRequest request, String name, FencingToken token) {
		this.request = request;
		this.name = name;
		this.token = token;
	}

	@Override
	public String key() {
		return this.request.key();
	}

	@Override
	public String name() {
		return this.name;
	}

	@Override
	public LockMode mode() {
		return LockMode.CORRECTNESS;
	}

	@Override
	public FencingToken fencingToken() {
		return this.token;
	}

	@Override
	public boolean isValid() {
		return !this.ended;
	}

	@Override
	public Duration remaining() {
		return this.ended ? Duration.ZERO : LONGEST;
	}

	@Override
	public void extend(Duration ttl, @Nullable Duration minHold) {
		if (this.ended) {
			throw new LockLostException(
					"Lock " + this.request.description() + " is no longer held: its critical section has ended");
		}
		if (minHold != null && !minHold.isZero()) {
			throw new UnsupportedOperationException(
					"Lock " + this.request.description() + " cannot have a minHold: it ends with its transaction");
		}
	}

	/** Do nothing: the lock has to protect what the transaction has not committed yet. */
	@Override
	public void close() {
	}

	/**
	 * Check that the calling thread can enter the lock again.
	 * @throws InvalidLockDefinitionException on another thread: the lock does not protect
	 * its transactions, which may end after that of the lock
	 */
	void reenter() {
		if (!this.thread.equals(Thread.currentThread())) {
			throw new InvalidLockDefinitionException("Lock " + this.request.description(),
					"it belongs to a transaction of thread '" + this.thread.getName()
							+ "', and this thread cannot join that",
					"Do everything in one thread, or set lock.correctness.backend to another backend");
		}
	}

	@Override
	public void committed(boolean fenced) {
		this.commits.incrementAndGet();
	}

	@Override
	public boolean belongsToTransaction() {
		return true;
	}

	@Override
	public long commits() {
		return this.commits.get();
	}

	void end() {
		this.ended = true;
	}

}
