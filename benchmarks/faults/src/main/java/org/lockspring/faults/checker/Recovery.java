package org.lockspring.faults.checker;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

import org.lockspring.faults.history.History;
import org.lockspring.faults.history.Injected;
import org.lockspring.faults.history.Operation;
import org.lockspring.faults.workload.Timing;

/**
 * Checks that the locks work again.
 */
final class Recovery {

	private Recovery() {
	}

	static List<String> live(History history) {
		return history.operations()
			.stream()
			.map(Operation::workload)
			.distinct()
			.sorted()
			.flatMap((workload) -> outage(history, workload).stream())
			.toList();
	}

	/**
	 * Only a failed attempt counts against the lock. A late grant may mean that a worker
	 * was slow to ask, or that its predecessor was slow to finish.
	 */
	private static Optional<String> outage(History history, String workload) {
		OptionalLong granted = history.of(workload)
			.map(Operation::granted)
			.filter((time) -> time != null && time > history.healed())
			.mapToLong(Long::longValue)
			.min();
		if (granted.isEmpty()) {
			return Optional.of("No lock for '%s' after the faults".formatted(workload));
		}
		return history.of(workload)
			// Implied by the next filter, which scans the whole history for each attempt
			.filter((attempt) -> attempt.start() - history.healed() >= history.recovery().toNanos())
			.filter((attempt) -> endedBefore(attempt, granted.getAsLong())
					&& attempt.start() - free(history, attempt) >= history.recovery().toNanos())
			.findFirst()
			.map((attempt) -> "No lock for '%s' within %d ms after the faults: %s still failed with %s"
				.formatted(workload, history.recovery().toMillis(), attempt.id(), attempt.error()));
	}

	/**
	 * Return when both the faults and the calls that may have been in an attempt's way
	 * ended. A call may have its lock long before its body begins.
	 */
	private static long free(History history, Operation attempt) {
		long free = history.healed();
		for (Operation other : history.of(attempt.workload()).toList()) {
			Long end = other.end();
			boolean holder = other.granted() != null || other.isRefused();
			if (holder && end != null && !other.equals(attempt) && !endedBefore(attempt, other.start())) {
				free = Math.max(free, end);
			}
		}
		return free;
	}

	private static boolean endedBefore(Operation operation, long time) {
		Long end = operation.end();
		return end != null && end < time;
	}

	static List<String> reconnected(History history) {
		return history.faults()
			.stream()
			.filter(Injected::silent)
			.flatMap((fault) -> history.operations()
				.stream()
				.map(Operation::worker)
				.distinct()
				.filter((worker) -> history.operations()
					.stream()
					.noneMatch((operation) -> operation.worker().equals(worker) && grantedDuring(fault, operation)))
				.map((worker) -> "No lock for %s during %s".formatted(worker, fault.text())))
			.toList();
	}

	/** For one ttl, a process can pass a lock on without the store. */
	private static boolean grantedDuring(Injected fault, Operation operation) {
		Long granted = operation.granted();
		return operation.start() - fault.begun() > Timing.TTL.toNanos() && granted != null && granted < fault.ended();
	}

	static List<String> nothingLeft(History history) {
		return history.leftovers().stream().map((entry) -> "Left in the store: " + entry).toList();
	}

}
