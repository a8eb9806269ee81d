package org.lockspring.core.internal.hook;

/** A lease whose tasks wait for their turn before they re-enter it. */
public interface OccupiedLease {

	/**
	 * Keep such tasks waiting, because the calling thread has an open transaction. A
	 * participant that lets go of the lock meanwhile is asked again whether to keep it.
	 * @return ends the occupation, on any thread
	 */
	Runnable occupy();

}
