package org.lockspring.core.internal.lease;

import java.util.ArrayList;
import java.util.List;

import org.lockspring.core.OnLoss;

/** The threads that the loss of one lease interrupts, with {@link OnLoss#INTERRUPT}. */
final class SectionThreads {

	/** The threads in critical sections, once for each section. */
	private final List<Thread> threads = new ArrayList<>(1);

	private boolean lost;

	synchronized void begin() {
		this.threads.add(Thread.currentThread());
		if (this.lost) {
			Thread.currentThread().interrupt();
		}
	}

	/**
	 * An interrupt that the outermost section of a thread did not notice was not meant
	 * for the code that follows it.
	 */
	synchronized void end() {
		Thread current = Thread.currentThread();
		this.threads.remove(current);
		if (this.lost && !this.threads.contains(current)) {
			Thread.interrupted();
		}
	}

	synchronized void interrupt() {
		this.lost = true;
		this.threads.forEach(Thread::interrupt);
	}

}
