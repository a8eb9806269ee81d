package org.lockspring.core.internal.hook;

/** A lease that counts its critical sections, because only they earn its minHold. */
public interface UsedLease {

	/** Note that one of them has ended before its method had started. */
	void withdrawUse();

}
