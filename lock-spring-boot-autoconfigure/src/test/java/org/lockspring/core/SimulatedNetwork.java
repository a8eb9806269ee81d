package org.lockspring.core;

import java.util.function.Consumer;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/** Carries requests to the store and answers back, but not always, and not in order. */
public final class SimulatedNetwork {

	private final LockSimulation simulation;

	SimulatedNetwork(LockSimulation simulation) {
		this.simulation = simulation;
	}

	/**
	 * Send a request to the store.
	 * @param sender the process that sends it
	 * @param request what the store does when the request arrives
	 * @param answer called once: with the answer of the store, or with {@code null} if
	 * none has arrived when the client's time-out ends. A request may reach the store
	 * later
	 */
	<T> void send(SimulatedProcess sender, Supplier<T> request, Consumer<@Nullable T> answer) {
		SimulationConditions conditions = this.simulation.conditions;
		boolean[] answered = new boolean[1];
		Consumer<@Nullable T> first = (result) -> {
			if (!answered[0]) {
				answered[0] = true;
				answer.accept(result);
			}
		};
		sender.after(conditions.clientTimeout, () -> first.accept(null));
		long delay = delay();
		if (this.simulation.chance(conditions.repeats)) {
			// The connection breaks before the answer, and the client repeats the request
			this.simulation.after(latency(), () -> this.simulation.store.receive(request));
			delay = this.simulation.between(LockSimulation.MILLIS, 5 * LockSimulation.MILLIS);
		}
		if (!this.simulation.chance(conditions.losses)) {
			this.simulation.after(delay, () -> this.simulation.store.receive(request).ifPresent((result) -> {
				if (!this.simulation.chance(conditions.losses)) {
					sender.after(delay(), () -> first.accept(result));
				}
			}));
		}
	}

	/** Return how long a message takes. Some arrive after the client has given up. */
	private long delay() {
		SimulationConditions conditions = this.simulation.conditions;
		if (!this.simulation.chance(conditions.delays)) {
			return latency();
		}
		long late = this.simulation.chance(0.5) ? conditions.clientTimeout : 0;
		return late + this.simulation.between(0, conditions.ttl / 4);
	}

	public long latency() {
		return this.simulation.between(LockSimulation.MILLIS / 10, LockSimulation.MILLIS / 2);
	}

}
