package org.lockspring.internal.report;

/**
 * Learns that a lease has ended the transaction of an older holder. A new constant of
 * {@code LeaseEvent} would break the exhaustive switches of applications.
 */
@FunctionalInterface
public interface TerminationObserver {

	void endedStaleTransaction();

}
