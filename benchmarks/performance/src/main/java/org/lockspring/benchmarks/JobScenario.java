package org.lockspring.benchmarks;

/** The conditions under which whole jobs are measured: the columns of the report. */
enum JobScenario {

	DIRECT_SINGLE("1 thread", false, 1, 1),

	DIRECT_SEPARATE("8 threads, separate rows", false, 8, 8),

	DIRECT_SHARED("8 threads, one row", false, 8, 1),

	DELAYED_SINGLE("1 ms delay, 1 thread", true, 1, 1),

	DELAYED_SEPARATE("1 ms delay, 8 threads, separate rows", true, 8, 8),

	DELAYED_SHARED("1 ms delay, 8 threads, one row", true, 8, 1),

	/** One thread runs unlocked jobs while others wait for one key. */
	WAITERS("unlocked work beside 30 waiters", false, 1, 1);

	private final String title;

	private final boolean delayed;

	private final int threads;

	private final int rows;

	JobScenario(String title, boolean delayed, int threads, int rows) {
		this.title = title;
		this.delayed = delayed;
		this.threads = threads;
		this.rows = rows;
	}

	String title() {
		return this.title;
	}

	/** Return whether each response of Redis and the database is delayed. */
	boolean isDelayed() {
		return this.delayed;
	}

	int threads() {
		return this.threads;
	}

	int rows() {
		return this.rows;
	}

}
