package org.lockspring.core.internal.queue;

import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.lockspring.backend.LockAttempt;
import org.lockspring.core.LockSimulation;

/** What happened in one run, as a table with a row for each event. */
public final class SimulationHistory {

	private static final String ROW = "%12s  %-7s %-58s %s%n";

	private final boolean enabled;

	private final List<String> rows = new ArrayList<>();

	public SimulationHistory(boolean enabled) {
		this.enabled = enabled;
	}

	/**
	 * Add a row.
	 * @param time in nanoseconds
	 * @param place the process, or the store
	 * @param event what happened there
	 * @param results what followed, for example the effects of an event
	 */
	public void add(long time, Object place, Object event, Object... results) {
		if (this.enabled) {
			this.rows.add(ROW.formatted("%.3f".formatted((double) time / LockSimulation.MILLIS), place, describe(event),
					Stream.of(results).map(SimulationHistory::describe).collect(Collectors.joining(", "))));
		}
	}

	/**
	 * Describe an event or an effect by its name and the parts that tell it from others.
	 */
	private static String describe(Object value) {
		if (value instanceof List<?> list) {
			return list.stream().map(SimulationHistory::describe).collect(Collectors.joining(", "));
		}
		if (value instanceof Share share) {
			return share.attempt().owner();
		}
		if (value instanceof ReaderEntry part) {
			return "part of " + describe(part.share());
		}
		if (value instanceof LockAttempt attempt) {
			return attempt.owner();
		}
		if (value instanceof Holder holder) {
			return holder.request().caller() + (holder.request().shared() ? " reads" : "");
		}
		if (value instanceof Hold hold) {
			return "instead of " + hold.attempt().owner();
		}
		if (value instanceof Duration duration) {
			return duration.toMillis() + " ms";
		}
		if (value instanceof Record event && !(value instanceof SimulatedStore.Entry)) {
			return event.getClass().getSimpleName() + Stream.of(event.getClass().getRecordComponents())
				.map((component) -> part(event, component))
				.flatMap(Optional::stream)
				.collect(Collectors.joining(" ", "(", ")"));
		}
		return String.valueOf(value);
	}

	private static Optional<String> part(Record event, RecordComponent component) {
		try {
			Object value = component.getAccessor().invoke(event);
			boolean shown = value != null
					&& !component.getName().matches("sentAt|reason|failure|subscription|name|mode");
			return shown ? Optional.of(describe(value)) : Optional.empty();
		}
		catch (ReflectiveOperationException ex) {
			throw new IllegalStateException(ex);
		}
	}

	@Override
	public String toString() {
		return ROW.formatted("time in ms", "where", "event", "results") + String.join("", this.rows);
	}

}
