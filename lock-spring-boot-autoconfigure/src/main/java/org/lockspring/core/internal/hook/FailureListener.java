package org.lockspring.core.internal.hook;

/** A lease participant that is told why a blocking call of a template has failed. */
public interface FailureListener extends LeaseHooks {

	/** Called on the thread of the caller, which receives the exception next. */
	void failed(RuntimeException failure);

}
