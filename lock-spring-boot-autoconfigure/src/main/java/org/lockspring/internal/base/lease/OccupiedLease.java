package org.lockspring.internal.base.lease;

/** A lease whose tasks wait for their turn before they re-enter it. */
public interface OccupiedLease {

	/**
	 * Keep such tasks waiting, because the calling thread has an open transaction.
	 * @return ends the occupation, on any thread
	 */
	Runnable occupy();

}
