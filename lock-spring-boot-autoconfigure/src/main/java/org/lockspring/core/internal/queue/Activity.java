package org.lockspring.core.internal.queue;

/** Whether the holders of a lease can be expected to release it. */
public enum Activity {

	/** A holder runs, as far as the library knows. */
	WORKING,

	/** The holders wait for something that may never happen. */
	IDLE,

	/** Only threads that have died could release the lease. */
	DEAD

}
