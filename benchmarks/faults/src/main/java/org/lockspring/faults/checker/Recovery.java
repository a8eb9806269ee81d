package org.lockspring.faults.checker;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import org.lockspring.faults.history.Held;
import org.lockspring.faults.history.History;
import org.lockspring.faults.history.Operation;

/**
 * Checks what comes after the faults.
 */
final class Recovery {

	private Recovery() {
	}

	static List<String> live(History history) {
		Set<String> waiting = new TreeSet<>();
		history.operations().forEach((operation) -> waiting.add(operation.workload()));
		long deadline = history.healed() + history.recovery().toNanos();
		for (Operation operation : history.operations()) {
			Long granted = operation.granted();
			if (granted != null && granted > history.healed() && granted < deadline) {
				waiting.remove(operation.workload());
			}
		}
		List<String> violations = new ArrayList<>();
		waiting.forEach((workload) -> violations.add("No lock for '%s' within %d ms after the faults%s"
			.formatted(workload, history.recovery().toMillis(), longHolder(history, workload, deadline))));
		return violations;
	}

	/** Tell a critical section that took too long from a lock that nobody could get. */
	private static String longHolder(History history, String workload, long deadline) {
		for (Operation operation : history.operations()) {
			Long granted = operation.granted();
			Long left = operation.left();
			if (operation.workload().equals(workload) && granted != null && left != null && granted <= history.healed()
					&& left >= deadline && operation.held().stream().allMatch(Held::valid)) {
				return ": %s had a valid lease all that time, and held it for %d ms".formatted(operation.id(),
						Duration.ofNanos(left - granted).toMillis());
			}
		}
		return "";
	}

	static List<String> nothingLeft(History history) {
		return history.leftovers().stream().map((entry) -> "Left in the store: " + entry).toList();
	}

}
