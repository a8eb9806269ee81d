package org.lockspring.internal;

/** Names the locks of {@code @RejectDuplicates}, which protect no data. */
public final class Submissions {

	private Submissions() {
	}

	/** Return the name of the lock requests of a method. */
	public static String name(String caller) {
		return "submission:" + caller;
	}

	/** Return whether a lock request is one of the two of a submission. */
	public static boolean isSubmission(String name, String caller) {
		return name.startsWith(name(caller));
	}

}
