package org.lockspring.internal;

import java.time.Instant;
import java.util.Set;

/**
 * The call of a run-once method that advice may let proceed several times. It is no
 * duplicate of itself.
 */
public interface RepeatableWork {

	/** Return the modifiable set of the times at which this call has started a run. */
	Set<Instant> runs();

}
