package org.lockspring.testing;

import java.time.Duration;

/**
 * The pause between two looks at a condition.
 */
final class Pause {

	private Pause() {
	}

	/** The pause grows with the wait, since each look reads a log or connects. */
	static void after(Duration waited) {
		try {
			Thread.sleep(Math.min(5 + waited.toMillis() / 50, 50));
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new IllegalStateException(ex);
		}
	}

}
