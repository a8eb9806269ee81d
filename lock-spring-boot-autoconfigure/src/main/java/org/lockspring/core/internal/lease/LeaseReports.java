package org.lockspring.core.internal.lease;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

import org.lockspring.core.LeaseEvent;

/**
 * Tells the observers of one lease about its events, in their order. Observers run code
 * of the application, so a thread on which renewals depend only leaves its event here,
 * and no thread waits for another.
 */
public final class LeaseReports {

	private final Consumer<LeaseEvent> observer;

	private final Queue<LeaseEvent> pending = new ConcurrentLinkedQueue<>();

	private final AtomicBoolean delivering = new AtomicBoolean();

	public LeaseReports(Consumer<LeaseEvent> observer) {
		this.observer = observer;
	}

	/** Keep an event until the next {@link #deliver()}. */
	public void add(LeaseEvent event) {
		this.pending.add(event);
	}

	/** Deliver the events, unless another thread is doing that. */
	public void deliver() {
		while (!this.pending.isEmpty() && this.delivering.compareAndSet(false, true)) {
			try {
				LeaseEvent event = this.pending.poll();
				if (event != null) {
					this.observer.accept(event);
				}
			}
			finally {
				this.delivering.set(false);
			}
		}
	}

}
