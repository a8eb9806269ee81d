package org.lockspring.faults.worker;

import java.util.List;

import org.lockspring.faults.workload.Guard;
import org.lockspring.faults.workload.Pace;

/**
 * What all workers do in one run.
 *
 * @param run the name of the run, which every key begins with
 * @param locking the bean name of the locks
 * @param guard a guard in place of the library's
 * @param pace how long bodies take
 * @param workloads the names of the workloads
 */
public record Assignment(String run, String locking, Guard guard, Pace pace, List<String> workloads) {

	/** Those that every store with leases can serve. */
	public static final List<String> ALL = List.of("counter", "transfers", "register", "tickets", "job", "requests",
			"retries", "savepoints", "lookups", "journal", "leader", "once", "calls", "reactive", "documents");

	/** Those with short, fenced transactions, whose keys all workers keep asking for. */
	public static final List<String> FOR_TAKEOVERS = List.of("counter", "requests", "journal", "savepoints", "nested",
			"backlog");

	/** Those that need shared locks. */
	public static final List<String> SHARED = List.of("readers", "writers");

	/**
	 * Of all, what the transaction that has the locks can do. It keeps no lock after its
	 * end, and a rollback that it does not know of ends them.
	 */
	public static final List<String> IN_TRANSACTIONS = List.of("counter", "transfers", "register", "tickets",
			"requests", "savepoints", "lookups", "journal", "once");

	/** The same, where a rollback to a savepoint in SQL counts as a lost lock. */
	public static final List<String> WITHOUT_SAVEPOINTS = List.of("counter", "transfers", "register", "tickets",
			"requests", "journal", "once");

	/** The same, with a database that goes on after it has rolled back a transaction. */
	public static final List<String> AFTER_DEADLOCKS = List.of("counter", "transfers", "register", "tickets",
			"requests", "journal", "deadlocks", "once");

	/** Without those that count on what only {@code CORRECTNESS} does. */
	public static final List<String> FOR_ANY_MODE = List.of("counter", "transfers", "register", "tickets", "job");

	/** Without those that a lock without {@code minHold} cannot do. */
	public static final List<String> WITHOUT_JOB = List.of("counter", "transfers", "register", "tickets");

	static Assignment parse(String line) {
		String[] words = line.trim().split(" ", -1);
		return new Assignment(words[0], words[1], Guard.valueOf(words[2]), Pace.valueOf(words[3]),
				List.of(words[4].split(",", -1)));
	}

	String line() {
		return String.join(" ", this.run, this.locking, this.guard.name(), this.pace.name(),
				String.join(",", this.workloads));
	}

}
