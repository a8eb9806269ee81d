package org.lockspring.internal;

import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * A thread of the library while it works for a caller that has no thread of its own. It
 * has only those thread locals of the caller that could be propagated.
 *
 * @param caller the method or the name of the request; empty if it has none
 * @param clearing removes the propagated thread locals, and returns what restores them
 */
public record BorrowedThread(String caller, Supplier<Runnable> clearing) {

	private static final ThreadLocal<@Nullable BorrowedThread> current = new ThreadLocal<>();

	/** Return {@code null} on the thread of a caller. */
	public static @Nullable BorrowedThread current() {
		return current.get();
	}

	/** Work for the caller on this thread. */
	public void run(Runnable work) {
		BorrowedThread outer = current.get();
		current.set(this);
		try {
			work.run();
		}
		finally {
			current.set(outer);
		}
	}

	/** Work without the caller's thread locals. */
	public <T> T withoutLocals(Supplier<T> work) {
		Runnable restore = this.clearing.get();
		try {
			return work.get();
		}
		finally {
			restore.run();
		}
	}

}
