package org.lockspring.internal;

/** Names the locks of {@code @RejectDuplicates}, which protect no data. */
public final class Submissions {

	private Submissions() {
	}

	/** Return the name of the lock requests of a method. */
	public static String name(String caller) {
		return "submission:" + caller;
	}

}
