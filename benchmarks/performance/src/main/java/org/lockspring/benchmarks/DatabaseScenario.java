package org.lockspring.benchmarks;

/** The conditions under which locks in a database are measured. */
enum DatabaseScenario {

	DIRECT_SINGLE("1 thread"), DIRECT_SEPARATE("8 threads"), DIRECT_NEW("new keys"),
	DELAYED_SINGLE("1 ms delay, 1 thread"), DELAYED_SEPARATE("1 ms delay, 8 threads"),
	DELAYED_NEW("1 ms delay, new keys");

	private final String title;

	DatabaseScenario(String title) {
		this.title = title;
	}

	String title() {
		return this.title;
	}

	boolean isDelayed() {
		return this == DELAYED_SINGLE || this == DELAYED_SEPARATE || this == DELAYED_NEW;
	}

	/** Return the number of threads, each of which has its own key. */
	int threads() {
		return (this == DIRECT_SEPARATE || this == DELAYED_SEPARATE) ? 8 : 1;
	}

	boolean hasNewKeys() {
		return this == DIRECT_NEW || this == DELAYED_NEW;
	}

}
