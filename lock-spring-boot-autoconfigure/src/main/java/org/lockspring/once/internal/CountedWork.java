package org.lockspring.once.internal;

import org.lockspring.LockRun.Outcome;

/** Work whose outcome only its transaction knows, which may outlast the call. */
public interface CountedWork {

	/** Note the outcome with which the run is recorded. */
	void ended(Outcome outcome);

}
