package org.lockspring.core.internal.hook;

/** A lease that knows who uses its fencing token. */
public interface WatchedLease {

	/** Return the locked method or the name of the request; empty if there is neither. */
	String origin();

	/** Note that the token protects a transaction, without counting that as a read. */
	void useToken();

	/** Return whether the application has read the token, perhaps to fence by hand. */
	boolean isTokenRead();

	/** Note that a writing transaction could not begin, as in an outage. */
	default void missTransaction() {
	}

	/** Return whether a transaction could not begin, which excuses missing writes. */
	default boolean hasMissedTransaction() {
		return false;
	}

	/** Return what to append to the message of a loss; empty if nothing is left to do. */
	default String reminder() {
		return "";
	}

}
