package org.lockspring.core.internal.hook;

import org.lockspring.LockRequest;

/**
 * The lock requests of {@code @RejectDuplicates}. Their locks only decide whether a call
 * is let in, and protect no data.
 */
public final class SubmissionRequests {

	private static final String PREFIX = "submission:";

	private SubmissionRequests() {
	}

	/** Return the request of a method. Each call appends a digest to its key. */
	public static LockRequest of(String caller) {
		return LockRequest.of(PREFIX + caller).withName(PREFIX + caller).withCaller(caller);
	}

	public static boolean contains(LockRequest request) {
		return request.name().equals(PREFIX + request.caller());
	}

}
