package org.lockspring.faults;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

import org.lockspring.faults.matrix.Backend;
import org.lockspring.faults.matrix.Cell;
import org.lockspring.faults.matrix.Kind;

/**
 * Orders runs so that a campaign that ends early has still seen a mix, and a different
 * one for each seed.
 */
final class RunOrder {

	/** Needs no luck with the timing of a fault, so one attempt usually catches it. */
	private static final String FIRST_CONTROL = "control/stale-context";

	private RunOrder() {
	}

	static List<Cell> of(List<Cell> cells, long seed) {
		Random random = new Random(seed);
		// Similar seeds start with similar numbers, which would keep one backend last
		random.nextLong();
		List<Backend> backends = new ArrayList<>(List.of(Backend.values()));
		Collections.shuffle(backends, random);
		// Redis has most of the controls
		backends.sort(Comparator.comparing((backend) -> backend != Backend.REDIS));
		List<Cell> shuffled = new ArrayList<>(cells);
		Collections.shuffle(shuffled, random);
		shuffled.sort(Comparator.comparing(Cell::kind).thenComparing((cell) -> !cell.name().equals(FIRST_CONTROL)));
		return backends.stream()
			.flatMap((backend) -> alternate(shuffled.stream().filter((cell) -> cell.backend() == backend).toList()))
			.toList();
	}

	private static Stream<Cell> alternate(List<Cell> cells) {
		List<Cell> controls = cells.stream().filter((cell) -> cell.kind() == Kind.CONTROL).toList();
		List<Cell> others = cells.stream().filter((cell) -> cell.kind() != Kind.CONTROL).toList();
		return Stream.concat(controls.stream(), others.stream())
			.sorted(Comparator
				.comparingInt((cell) -> ((cell.kind() == Kind.CONTROL) ? controls : others).indexOf(cell)));
	}

}
