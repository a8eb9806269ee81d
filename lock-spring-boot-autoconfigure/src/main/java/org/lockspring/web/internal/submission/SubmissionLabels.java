package org.lockspring.web.internal.submission;

import org.lockspring.LockRequest;
import org.lockspring.internal.GateRequests;

/**
 * A request with {@code @RejectDuplicates} takes a lock on what was sent, and a second on
 * its arguments. Different senders can share the second key, so the owner of that entry
 * starts with a label: {@code #1a2b3c4d orders@host}.
 */
public final class SubmissionLabels implements GateRequests {

	/** Return the name of the lock requests of a method. */
	public static String name(String caller) {
		return "submission:" + caller;
	}

	@Override
	public boolean contains(LockRequest request) {
		return request.name().startsWith(name(request.caller()));
	}

}
