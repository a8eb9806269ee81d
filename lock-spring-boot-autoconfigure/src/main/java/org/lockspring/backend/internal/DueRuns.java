package org.lockspring.backend.internal;

/** Lets a test decide that the work of a run-once job is due. */
public interface DueRuns {

	/** Forget the runs of a key, and do not wait for its first tick. */
	void makeDue(String key);

	/** Let all keys wait for their first tick again. */
	void reset();

}
