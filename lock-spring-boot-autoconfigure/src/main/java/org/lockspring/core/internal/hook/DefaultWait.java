package org.lockspring.core.internal.hook;

import java.time.Duration;
import java.util.Set;

/** A participant that knows where a refused call is too costly to repeat. */
public interface DefaultWait extends LeaseHooks {

	/** The wait of a caller that may keep a connection or a client waiting meanwhile. */
	Duration BRIEF = Duration.ofSeconds(5);

	/**
	 * Return the least time that this thread waits for a lock without a wait time of its
	 * own, if a refusal would fail the call. It is usually zero.
	 */
	Duration leastWaitTime();

	/** A callback whose requests do not show to which of them that applies. */
	interface Choice {

		/** Return the keys of the locks to which it does. */
		Set<String> keysWithDefaultWait();

	}

}
