package org.lockspring.core.internal.hook;

/** A lease participant that knows whether code runs in a callback of a transaction. */
public interface CompletedCaller extends LeaseHooks {

	/** The advice for a write that has joined such a transaction. */
	String REMEDY = "It runs in an after-commit listener, where a plain @Transactional commits nothing. Add "
			+ "@Transactional(propagation = REQUIRES_NEW) to the locked method, and load the data there";

	/**
	 * Return whether a callback of the thread's completed transaction has begun a
	 * CORRECTNESS lock.
	 */
	boolean isLockedInCallback();

}
