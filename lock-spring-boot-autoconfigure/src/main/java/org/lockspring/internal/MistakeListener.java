package org.lockspring.internal;

/** A lease participant that applies {@code lock.on-mistake} for the lock engine. */
public interface MistakeListener {

	/**
	 * Report a mistake, as {@code LockMistakes} does.
	 * @throws RuntimeException if the call must fail
	 */
	void report(String subject, String problem, String remedy);

}
