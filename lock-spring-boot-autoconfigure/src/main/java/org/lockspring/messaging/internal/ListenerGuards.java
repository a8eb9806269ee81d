package org.lockspring.messaging.internal;

import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

import org.lockspring.internal.report.Reporter;

/**
 * Creates the guards of an application's listeners.
 *
 * @param reporter receives what they find
 * @param held tells whether the lock of a key is held, and fails during an outage
 */
public record ListenerGuards(Reporter reporter, Predicate<String> held) {

	/**
	 * Create the guard of one container.
	 * @param sources its queues or topics
	 * @param wrapper the type in which it wraps the exceptions of its listener
	 * @param running whether it still accepts messages
	 */
	public ContainerGuard create(String sources, Class<? extends Throwable> wrapper, BooleanSupplier running) {
		return new ContainerGuard(sources, wrapper, new RefusalPause(running, this.held, RefusalPause::sleep),
				this.reporter);
	}

}
