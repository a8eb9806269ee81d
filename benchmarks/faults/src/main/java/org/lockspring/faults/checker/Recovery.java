package org.lockspring.faults.checker;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

import org.lockspring.faults.history.History;
import org.lockspring.faults.history.Operation;

/**
 * Checks what comes after the faults.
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
	 * was slow to ask, or its predecessor slow to finish.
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
		long free = free(history, workload);
		return history.of(workload)
			.filter((attempt) -> attempt.start() - free >= history.recovery().toNanos()
					&& endedBefore(attempt, granted.getAsLong()))
			.findFirst()
			.map((attempt) -> "No lock for '%s' within %d ms after the faults: %s still failed with %s"
				.formatted(workload, history.recovery().toMillis(), attempt.id(), attempt.error()));
	}

	/** Return when both the faults and the calls that had the lock during them ended. */
	private static long free(History history, String workload) {
		long free = history.healed();
		for (Operation operation : history.of(workload).toList()) {
			Long granted = operation.granted();
			Long end = operation.end();
			if (granted != null && end != null && granted <= history.healed()) {
				free = Math.max(free, end);
			}
		}
		return free;
	}

	private static boolean endedBefore(Operation operation, long time) {
		Long end = operation.end();
		return end != null && end < time;
	}

	static List<String> nothingLeft(History history) {
		return history.leftovers().stream().map((entry) -> "Left in the store: " + entry).toList();
	}

}
