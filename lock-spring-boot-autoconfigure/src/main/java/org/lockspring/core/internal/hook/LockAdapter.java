package org.lockspring.core.internal.hook;

import org.lockspring.LockMode;
import org.lockspring.core.LockOperations;

/** Lets another library use the locks. Startup checks what those locks will need. */
public interface LockAdapter {

	/** Return whether this adapter acquires locks of a mode from these operations. */
	boolean acquiresFrom(LockOperations operations, LockMode mode);

}
