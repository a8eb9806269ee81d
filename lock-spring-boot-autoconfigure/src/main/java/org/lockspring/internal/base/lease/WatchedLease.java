package org.lockspring.internal.base.lease;

/** A lease that knows who uses its fencing token. */
public interface WatchedLease {

	/** Return the locked method or the name of the request; empty if there is neither. */
	String origin();

	/** Note that the token protects a transaction, without counting that as a read. */
	void useToken();

	/** Return whether the application has read the token, perhaps to fence by hand. */
	boolean isTokenRead();

}
