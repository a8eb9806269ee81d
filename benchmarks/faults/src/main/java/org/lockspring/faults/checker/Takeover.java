package org.lockspring.faults.checker;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.faults.history.History;
import org.lockspring.faults.history.Injected;
import org.lockspring.faults.history.Operation;
import org.lockspring.faults.history.Outcome;
import org.lockspring.faults.workload.Backlog;
import org.lockspring.faults.workload.Timing;

/**
 * What became of a key that a worker held or had asked for when it froze or vanished. A
 * history does not show when a lock is granted before its body begins, so both count.
 *
 * @param fault what hit the worker
 * @param stalled the worker's operation
 * @param key one of its keys
 * @param delay from the start of the fault until another worker's call had committed and
 * returned; {@code null} if none did during the fault
 */
public record Takeover(Injected fault, Operation stalled, String key, @Nullable Duration delay) {

	/**
	 * Find those that prove something: the fault hit a holder in its transactional body,
	 * and its write was never committed.
	 * @param history all that is known of a run
	 * @return one for each such fault and key
	 */
	public static List<Takeover> inTransactions(History history) {
		return all(history).filter((takeover) -> takeover.hitBody() && !wrote(history, takeover.stalled())).toList();
	}

	static List<String> violations(History history) {
		return all(history).filter(Takeover::isLate)
			.map((late) -> "Nobody took '%s' over from %s within %d ms (%s)".formatted(late.key(), late.stalled().id(),
					Timing.TAKEOVER.toMillis(), late.fault().text()))
			.toList();
	}

	private static Stream<Takeover> all(History history) {
		List<Takeover> takeovers = new ArrayList<>();
		for (Injected fault : history.faults()) {
			for (Operation operation : history.operations()) {
				if (operation.worker().equals(fault.absent()) && spans(operation.start(), operation.end(), fault)) {
					operation.keys()
						.forEach((key) -> takeovers
							.add(new Takeover(fault, operation, key, measure(history, fault, key))));
				}
			}
		}
		return takeovers.stream();
	}

	private static @Nullable Duration measure(History history, Injected fault, String key) {
		return history.operations()
			.stream()
			.filter((other) -> !other.worker().equals(fault.absent()) && other.keys().contains(key)
					&& succeeds(other, fault, key))
			.map(Operation::end)
			.filter((end) -> end != null && end < fault.ended())
			.map((end) -> Duration.ofNanos(end - fault.begun()))
			.min(Comparator.naturalOrder())
			.orElse(null);
	}

	private static boolean succeeds(Operation other, Injected fault, String key) {
		if (key.contains(Backlog.ITEM)) {
			// Nobody can commit again if the work is done, by whomever
			return other.error() == null;
		}
		Long granted = other.granted();
		return other.outcome() == Outcome.OK && granted != null && granted > fault.begun();
	}

	private static boolean wrote(History history, Operation operation) {
		return history.resources()
			.stream()
			.flatMap((resource) -> resource.accepted().stream())
			.anyMatch((write) -> write.operation().equals(operation.id()));
	}

	private static boolean spans(@Nullable Long from, @Nullable Long to, Injected fault) {
		return from != null && from <= fault.begun() && (to == null || to > fault.begun());
	}

	private boolean hitBody() {
		return spans(this.stalled.granted(), this.stalled.left(), this.fault);
	}

	/**
	 * Return whether the others missed the bound.
	 * @return whether it is a violation
	 */
	public boolean isLate() {
		return this.delay == null || this.delay.compareTo(Timing.TAKEOVER) > 0;
	}

}
