package org.lockspring.faults.matrix;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import org.lockspring.faults.checker.Promise;
import org.lockspring.faults.nemesis.Nemesis;
import org.lockspring.faults.worker.Assignment;
import org.lockspring.faults.workload.Editors;
import org.lockspring.faults.workload.Guard;
import org.lockspring.faults.workload.Pace;
import org.lockspring.faults.workload.Rush;

/**
 * All runs that there are.
 */
public final class Matrix {

	private static final List<Nemesis> FOR_PEERS = List.of(Nemesis.WORKER_PAUSE, Nemesis.STORE_EMPTY,
			Nemesis.STORE_FAILOVER, Nemesis.STORE_CLOCK_AHEAD, Nemesis.LOST_REPLIES);

	private static final List<String> PEERS = List.of("redisson-rlock", "redisson-fenced", "shedlock",
			"spring-integration");

	private Matrix() {
	}

	/**
	 * Return all runs.
	 * @return runs with different names
	 */
	public static List<Cell> cells() {
		List<Cell> cells = new ArrayList<>();
		for (Backend backend : Backend.values()) {
			backend.nemeses().forEach((nemesis) -> cells.add(correctness(backend, nemesis)));
		}
		FOR_PEERS.forEach((nemesis) -> cells
			.add(counted("efficiency", Kind.EFFICIENCY, nemesis, Guard.NONE, Assignment.FOR_ANY_MODE)));
		for (String peer : PEERS) {
			// The one that has tokens gets the guard that it does not bring
			Guard guard = peer.equals("redisson-fenced") ? Guard.FIRST : Guard.NONE;
			FOR_PEERS.forEach((nemesis) -> cells.add(counted(peer, Kind.PEER, nemesis, guard, Assignment.WITHOUT_JOB)));
		}
		cells.addAll(controls());
		return cells;
	}

	private static Cell correctness(Backend backend, Nemesis nemesis) {
		String name = backend.label() + "/" + nemesis.label();
		Expectations expectations = Expectations.of(backend, nemesis);
		return new Cell(name, Kind.CORRECTNESS, backend, nemesis, assignment(name, backend), expectations.promised(),
				expectations.reason());
	}

	private static Assignment assignment(String name, Backend backend) {
		return backend.isForTakeovers()
				? new Assignment(name, "correctness", Guard.NONE, Pace.STEADY, Assignment.FOR_TAKEOVERS)
				: new Assignment(name, "correctness", Guard.NONE, Pace.QUICK, workloads(backend));
	}

	private static List<String> workloads(Backend backend) {
		return switch (backend) {
			case TRANSACTION -> Assignment.IN_TRANSACTIONS;
			case TRANSACTION_MARIADB, TRANSACTION_MYSQL -> Assignment.AFTER_DEADLOCKS;
			case TRANSACTION_H2 -> Assignment.WITHOUT_SAVEPOINTS;
			case REDIS, REDIS_MYSQL,
					JDBC ->
				Stream.of(Assignment.ALL, Assignment.SHARED, List.of(Rush.NAME, Editors.NAME))
					.flatMap(List::stream)
					.toList();
			case MONGODB -> Stream.of(Assignment.ALL, List.of(Editors.NAME)).flatMap(List::stream).toList();
			default -> Assignment.ALL;
		};
	}

	private static Cell counted(String locking, Kind kind, Nemesis nemesis, Guard guard, List<String> workloads) {
		String name = locking + "/" + nemesis.label();
		return new Cell(name, kind, Backend.REDIS, nemesis, new Assignment(name, locking, guard, Pace.QUICK, workloads),
				EnumSet.noneOf(Promise.class), "");
	}

	private static List<Cell> controls() {
		return List.of(
				control("no-fencing", "control-unfenced", Guard.NONE, "counter", Nemesis.WORKER_STALL,
						Promise.NO_LOST_UPDATE, "tokens that nobody checks"),
				control("guard-at-end", "control-unfenced", Guard.AT_END, "counter", Nemesis.WORKER_STALL,
						Promise.NO_LOST_UPDATE, "the token is claimed with the write, after the read"),
				control("guard-by-select", "control-unfenced", Guard.BY_SELECT, "counter", Nemesis.WORKER_STALL,
						Promise.NO_LOST_UPDATE, "the token is read, but its row is not locked"),
				control("claim-at-begin", "control-unfenced", Guard.FIRST, "retries", Nemesis.WORKER_STALL,
						Promise.NO_LOST_UPDATE,
						"the token is claimed when the transaction begins, and not at the commit"),
				control("stale-context", "control-stale-context", Guard.NONE, "requests", Nemesis.WORKER_STALL,
						Promise.NO_LOST_UPDATE, "a persistence context keeps what it has read before the lock"),
				control("claim-in-transaction-only", "control-late-claim", Guard.NONE, "lookups", Nemesis.WORKER_STALL,
						Promise.NO_LOST_UPDATE,
						"the token is claimed in the transaction, but not before what is read before it"),
				control("separate-mark", "control-separate-mark", Guard.NONE, "once", Nemesis.WORKER_STALL,
						Promise.DONE_ONCE, "the mark that work is done is in another transaction than the work"),
				inTransaction("busy-ignored", "control-busy-ignored", Nemesis.WORKER_STALL,
						"the method runs although the row of its lock was busy"),
				inTransaction("other-transaction", "control-other-transaction", Nemesis.CONNECTIONS_KILLED,
						"the lock is in another transaction than the writes"),
				control(Backend.TRANSACTION_MARIADB, "requires-new", "correctness", Guard.NONE, List.of("retries"),
						Nemesis.CONNECTIONS_KILLED, Promise.NO_LOST_UPDATE,
						"a REQUIRES_NEW method writes under a lock that the outer transaction holds"),
				control("release-by-del", "control-del", Guard.NONE, "counter", Nemesis.WORKER_STALL,
						Promise.ONE_VALID_HOLDER, "a late holder deletes the lock of the next one"),
				control("late-leader", "control-late-leader", Guard.NONE, "leader", Nemesis.STORE_PAUSE,
						Promise.ONE_VALID_HOLDER, "the leader is notified only after its ttl"),
				control(Backend.REDIS, "readers-other-key", "control-other-key", Guard.NONE, Assignment.SHARED,
						Nemesis.WORKER_STALL, Promise.ONE_VALID_HOLDER, "readers lock another key than writers"),
				control("release-by-any-name", "control-any-name", Guard.NONE, Editors.NAME, Nemesis.WORKER_STALL,
						Promise.ONE_VALID_HOLDER, "a late user releases the named lock of the next one"),
				control(Backend.MONGODB, "unreplicated-write", "control-unreplicated", Guard.NONE,
						List.of(Editors.NAME), Nemesis.STORE_FAILOVER, Promise.ONE_VALID_HOLDER,
						"a lock is granted before a majority has it"),
				control("plain-incr", "control-incr", Guard.NONE, "tickets", Nemesis.STORE_EMPTY, Promise.TOKENS_UNIQUE,
						"INCR in a store that forgets"),
				noTermination());
	}

	private static Cell noTermination() {
		String name = "control/no-termination";
		return new Cell(name, Kind.CONTROL, Backend.TAKEOVER_OFF, Nemesis.WORKER_FREEZE,
				assignment(name, Backend.TAKEOVER_OFF), Set.of(Promise.TAKEOVER),
				"nobody ends the transaction of a stalled holder");
	}

	private static Cell control(String mistake, String locking, Guard guard, String workload, Nemesis nemesis,
			Promise broken, String reason) {
		return control(Backend.REDIS, mistake, locking, guard, List.of(workload), nemesis, broken, reason);
	}

	private static Cell inTransaction(String mistake, String locking, Nemesis nemesis, String reason) {
		return control(Backend.TRANSACTION, mistake, locking, Guard.NONE, List.of("counter"), nemesis,
				Promise.NO_LOST_UPDATE, reason);
	}

	private static Cell control(Backend backend, String mistake, String locking, Guard guard, List<String> workloads,
			Nemesis nemesis, Promise broken, String reason) {
		String name = "control/" + mistake;
		return new Cell(name, Kind.CONTROL, backend, nemesis,
				new Assignment(name, locking, guard, Pace.SLOW, workloads), Set.of(broken), reason);
	}

}
