package org.lockspring.outage;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What happens to the Redis of two instances. Its text, such as
 * {@code SENTINEL POOLED: FREEZE WAKE}, can be parsed again.
 */
record FailoverSequence(Set<Trait> traits, List<Step> steps) {

	static FailoverSequence generate(long seed) {
		SplittableRandom random = new SplittableRandom(seed);
		Set<Trait> traits = EnumSet.noneOf(Trait.class);
		Stream.of(Trait.values()).filter((trait) -> random.nextInt(3) == 0).forEach(traits::add);
		// Together, they leave an application that even a reset of its pool cannot repair
		if (traits.contains(Trait.READ_FROM) && traits.contains(Trait.NO_RECONNECT)) {
			traits.remove(random.nextBoolean() ? Trait.READ_FROM : Trait.NO_RECONNECT);
		}
		FailoverSequence sequence = new FailoverSequence(traits, new ArrayList<>());
		for (int left = random.nextInt(3, 7); left > 0; left--) {
			List<Event> possible = Stream.of(Event.values()).filter(sequence::allows).toList();
			// Otherwise, few former masters would wake up before the end
			Event event = (sequence.allows(Event.WAKE) && random.nextInt(3) == 0) ? Event.WAKE
					: possible.get(random.nextInt(possible.size()));
			sequence.steps.add(new Step(event, random.nextInt(4) == 0));
		}
		return sequence;
	}

	static FailoverSequence parse(String text) {
		String[] parts = text.split(":", 2);
		Set<Trait> traits = EnumSet.noneOf(Trait.class);
		words(parts[0]).map(Trait::valueOf).forEach(traits::add);
		return new FailoverSequence(traits,
				words(parts[1]).map((word) -> new Step(Event.valueOf(word.replace("+", "")), word.endsWith("+")))
					.toList());
	}

	private static Stream<String> words(String text) {
		return Stream.of(text.split(" ")).filter((word) -> !word.isEmpty());
	}

	boolean has(Trait trait) {
		return this.traits.contains(trait);
	}

	/** With a second replica, Sentinel would choose the next master. */
	int replicas() {
		return has(Trait.SENTINEL) ? 1 : 2;
	}

	/** Return the events that end the faults which the steps leave behind. */
	List<Event> repairs() {
		FailoverSequence whole = new FailoverSequence(this.traits, new ArrayList<>(this.steps));
		for (Event repair : List.of(Event.HEAL, Event.WAKE, Event.DEMOTE)) {
			while (whole.allows(repair)) {
				whole.steps.add(new Step(repair, false));
			}
		}
		return whole.steps.stream().skip(this.steps.size()).map(Step::event).toList();
	}

	private boolean allows(Event next) {
		return switch (next) {
			case FREEZE, SWITCH -> count(Event.FREEZE) - count(Event.DEMOTE) < replicas();
			case WAKE -> count(Event.FREEZE) > count(Event.WAKE);
			case DEMOTE -> count(Event.WAKE) > count(Event.DEMOTE);
			case HEAL -> events().lastIndexOf(Event.SILENCE) > events().lastIndexOf(Event.HEAL);
			case RESTART, SILENCE, RESET -> true;
		};
	}

	long count(Event event) {
		return events().stream().filter(event::equals).count();
	}

	private List<Event> events() {
		return this.steps.stream().map(Step::event).toList();
	}

	@Override
	public String toString() {
		return this.traits.stream().map(Trait::name).collect(Collectors.joining(" ")) + ": "
				+ this.steps.stream()
					.map((step) -> step.event() + (step.hurried() ? "+" : ""))
					.collect(Collectors.joining(" "));
	}

	/** How the connection factory differs from a plain one with an address. */
	enum Trait {

		SENTINEL, POOLED, VALIDATING, READ_FROM, NO_RECONNECT, PROXIED

	}

	enum Event {

		/** The master freezes, and is replaced. */
		FREEZE,

		/** A frozen master continues, and still accepts writes. */
		WAKE,

		/** That server becomes a replica. */
		DEMOTE,

		/** A planned failover. */
		SWITCH,

		/** The master restarts without its data. */
		RESTART,

		/** All open connections go silent. */
		SILENCE,

		/** They work again. */
		HEAL,

		/** The instances call {@code resetConnection()}. */
		RESET;

		boolean changesMaster() {
			return this == FREEZE || this == SWITCH || this == RESTART;
		}

	}

	/**
	 * One event.
	 *
	 * @param hurried whether the next event follows before the locks have recovered
	 */
	record Step(Event event, boolean hurried) {
	}

}
