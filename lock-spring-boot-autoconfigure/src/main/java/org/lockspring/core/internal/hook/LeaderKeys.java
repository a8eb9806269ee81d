package org.lockspring.core.internal.hook;

/** The keys of the locks that elect leaders. */
public final class LeaderKeys {

	private static final String PREFIX = "leader:";

	private LeaderKeys() {
	}

	public static String of(String election) {
		return PREFIX + election;
	}

	public static boolean contains(String key) {
		return key.startsWith(PREFIX);
	}

}
