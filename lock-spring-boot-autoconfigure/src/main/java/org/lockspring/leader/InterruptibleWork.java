package org.lockspring.leader;

import java.util.ArrayList;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;

/**
 * Work that another thread can end: the threads that do it are interrupted, and no
 * further part of it begins.
 */
final class InterruptibleWork {

	/** The threads that are at work, once for each part. */
	private final List<Thread> threads = new ArrayList<>(1);

	private boolean ended;

	/**
	 * Run a part of the work on this thread, unless the work has ended.
	 * @return the result; {@code null} if the part did not run
	 */
	<T, E extends Throwable> @Nullable T run(CurrentLock.Callback<@Nullable T, E> part) throws E {
		if (!begin()) {
			return null;
		}
		try {
			return part.run();
		}
		finally {
			leave();
		}
	}

	/** Run a part on this thread, which is interrupted at once if the work has ended. */
	void runEvenIfEnded(Runnable part) {
		synchronized (this) {
			this.threads.add(Thread.currentThread());
			if (this.ended) {
				Thread.currentThread().interrupt();
			}
		}
		try {
			part.run();
		}
		finally {
			leave();
		}
	}

	private synchronized boolean begin() {
		return !this.ended && this.threads.add(Thread.currentThread());
	}

	/**
	 * An interrupt that the work did not notice was not meant for the code that follows.
	 */
	private synchronized void leave() {
		Thread current = Thread.currentThread();
		this.threads.remove(current);
		if (this.ended && !this.threads.contains(current)) {
			Thread.interrupted();
		}
	}

	synchronized void end() {
		if (!this.ended) {
			this.ended = true;
			this.threads.forEach(Thread::interrupt);
		}
	}

	synchronized boolean isEnded() {
		return this.ended;
	}

}
