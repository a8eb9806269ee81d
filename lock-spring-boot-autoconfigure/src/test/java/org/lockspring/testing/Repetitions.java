package org.lockspring.testing;

/**
 * How often a test repeats its generated work, and from which seed. By default, a commit
 * always gets the same short run.
 */
public final class Repetitions {

	private Repetitions() {
	}

	/** Return whether {@code -Dtest.full=true} asks for all repetitions. */
	public static boolean isFull() {
		return Boolean.getBoolean("test.full");
	}

	/** Return the count for this kind of run. */
	public static int count(int usual, int full) {
		return isFull() ? full : usual;
	}

	/** Return a test's own system property, or else the count for this kind of run. */
	public static int count(String property, int usual, int full) {
		return Integer.getInteger(property, count(usual, full));
	}

	/** Return {@code -Dtest.seed}, or else the fixed seed. */
	public static long seed(long fixed) {
		return Long.getLong("test.seed", fixed);
	}

	/** Return a test's own system property, or else as {@link #seed(long)}. */
	public static long seed(String property, long fixed) {
		return Long.getLong(property, seed(fixed));
	}

}
