package org.lockspring.benchmarks;

import java.util.List;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;

/**
 * A row of {@link Features}: one use of the library, and its alternative.
 *
 * @param name the case
 * @param size its size; empty if it has none
 * @param alternative the name of the alternative
 * @param outcome of each call
 * @param ours prepares our operation for an instance
 * @param theirs prepares the alternative's operation for an instance
 * @param commits reads a stored number that each granted call must raise by one
 */
record Feature(String name, String size, String alternative, Outcome outcome, Function<Site, Operation> ours,
		Function<Site, Operation> theirs, @Nullable LongSupplier commits) {

	static Feature exclusive(String name, String size, String alternative, Function<Site, Operation> ours,
			Function<Site, Operation> theirs) {
		return new Feature(name, size, alternative, Outcome.EXCLUSIVE, ours, theirs, null);
	}

	static Feature granted(String name, String size, String alternative, Function<Site, Operation> ours,
			Function<Site, Operation> theirs) {
		return new Feature(name, size, alternative, Outcome.GRANTED, ours, theirs, null);
	}

	static Feature refused(String name, String size, String alternative, Function<Site, Operation> ours,
			Function<Site, Operation> theirs) {
		return new Feature(name, size, alternative, Outcome.REFUSED, ours, theirs, null);
	}

	Feature committing(LongSupplier stored) {
		return new Feature(this.name, this.size, this.alternative, this.outcome, this.ours, this.theirs, stored);
	}

	/** Return the first cells of the row. */
	String title() {
		return String.join(" | ", this.name, this.size, this.alternative);
	}

	static String size(int count, String unit) {
		return Numbers.text(count) + " " + unit + ((count == 1) ? "" : "s");
	}

	static List<String> keys(String prefix, int count) {
		return IntStream.range(0, count).mapToObj((i) -> prefix + "-" + count + ":" + i).toList();
	}

	enum Outcome {

		/** Each call is granted, and the rival is refused meanwhile. */
		EXCLUSIVE,

		/** Each call is granted. */
		GRANTED,

		/** Each call is refused, because of something that the rival has done before. */
		REFUSED

	}

}
