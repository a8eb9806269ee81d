package org.lockspring.once.internal;

import java.time.Instant;
import java.util.List;

/**
 * The call of a run-once method that advice may let proceed several times. It is no
 * duplicate of itself.
 */
public interface RepeatableWork {

	/**
	 * Return the modifiable list of the times at which this call has started a run. Runs
	 * in different databases can start in the same millisecond.
	 */
	List<Instant> runs();

}
