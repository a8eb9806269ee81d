package org.lockspring.transaction.internal;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import org.springframework.transaction.TransactionStatus;

/** A caller that repeats failed calls, and therefore follows its thread's commits. */
public abstract class TransactionWatcher {

	private static final ThreadLocal<TransactionWatcher> current = new ThreadLocal<>();

	/** Return the watcher of this thread, if it has one. */
	public static @Nullable TransactionWatcher ofThread() {
		return current.get();
	}

	/** Detach the watcher of this thread, if it has one. */
	public static void unbind() {
		current.remove();
	}

	public final void bind() {
		current.set(this);
	}

	/** Note that this thread has begun a transaction. */
	protected abstract void begun(TransactionStatus status);

	/** Note that this thread has committed a transaction that can write. */
	protected abstract void committed();

	/** Return how long a lock should wait if its refusal would repeat a commit. */
	public abstract Duration waitAfterCommit();

}
