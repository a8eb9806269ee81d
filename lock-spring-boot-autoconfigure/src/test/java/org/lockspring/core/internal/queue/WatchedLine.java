package org.lockspring.core.internal.queue;

import java.util.List;

import org.lockspring.core.LockSimulation;
import org.lockspring.core.SimulatedProcess;

/** A real line that shows its events and effects to the rules and the history. */
public final class WatchedLine extends LockStateMachine {

	private final LockSimulation simulation;

	private final SimulatedProcess process;

	private boolean begun;

	public WatchedLine(String name, Rules rules, LockSimulation simulation, SimulatedProcess process) {
		super(name, rules);
		this.simulation = simulation;
		this.process = process;
	}

	@Override
	public List<Effect> on(Event event, long now) {
		if (event instanceof Event.Leave leave) {
			this.simulation.rules.left(this.process.caller(leave.caller()));
		}
		if (!this.begun) {
			this.begun = true;
			if (!(event instanceof Event.Join)
					&& !(event instanceof Event.Discard discard && discard.entry() instanceof ReaderEntry)
					&& !(event instanceof Event.Leave leave && leave.caller().request().shared())) {
				this.process.line = this;
			}
		}
		State before = state();
		List<Effect> effects = super.on(event, now);
		if (before != state()) {
			this.simulation.transitions.add(before + " --> " + state());
		}
		this.simulation.history.add(this.simulation.now(), this.process, event, effects, state());
		this.process.handled(this, event, effects);
		return effects;
	}

}
