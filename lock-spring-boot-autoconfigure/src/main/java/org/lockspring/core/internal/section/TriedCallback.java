package org.lockspring.core.internal.section;

import java.util.Optional;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.core.LockCallback;

/** The callback of a call that is skipped if its own lock is busy. */
public final class TriedCallback<T extends @Nullable Object, E extends Throwable>
		implements LockCallback<T, E>, Skippable {

	private final LockCallback<T, E> callback;

	private final boolean skippable;

	private volatile boolean begun;

	public TriedCallback(LockCallback<T, E> callback) {
		this(callback, false);
	}

	/**
	 * Create a callback.
	 * @param skippable whether no code of the application would see the exception
	 */
	public TriedCallback(LockCallback<T, E> callback, boolean skippable) {
		this.callback = callback;
		this.skippable = skippable;
	}

	@Override
	public boolean skip() {
		return this.skippable;
	}

	@Override
	public T doWithLock(LockLease lease) throws E {
		this.begun = true;
		return this.callback.doWithLock(lease);
	}

	/**
	 * Return the result of a skipped call, or rethrow an exception that has another
	 * meaning.
	 */
	public <R> Optional<R> skipped(LockNotAcquiredException ex) {
		// The callback may throw it too, for another lock
		if (this.begun) {
			throw ex;
		}
		requireBusy(ex);
		return Optional.empty();
	}

	/** An interrupt is not an answer to the question whether the lock is busy. */
	public static void requireBusy(LockNotAcquiredException ex) {
		if (Thread.currentThread().isInterrupted()) {
			throw ex;
		}
	}

}
