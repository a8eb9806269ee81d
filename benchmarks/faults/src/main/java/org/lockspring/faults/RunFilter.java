package org.lockspring.faults;

import java.util.Arrays;
import java.util.List;

import org.lockspring.faults.matrix.Cell;
import org.lockspring.faults.matrix.Matrix;

/**
 * Resolves {@code faults.only}.
 */
final class RunFilter {

	private RunFilter() {
	}

	/**
	 * Return the runs whose names start with one of the prefixes.
	 * @param only comma-separated prefixes; blank for all runs
	 * @throws IllegalArgumentException if any prefix is empty or matches no run
	 */
	static List<Cell> matching(String only) {
		List<Cell> all = Matrix.cells();
		if (only.isBlank()) {
			return all;
		}
		List<String> prefixes = Arrays.stream(only.split(",", -1)).map(String::trim).toList();
		List<String> unmatched = prefixes.stream()
			.filter((prefix) -> prefix.isEmpty() || all.stream().noneMatch((cell) -> cell.name().startsWith(prefix)))
			.toList();
		if (!unmatched.isEmpty()) {
			throw new IllegalArgumentException("faults.only: no run matches '%s'. Use prefixes of these names:\n%s"
				.formatted(String.join("', '", unmatched), RunNames.list(all)));
		}
		return all.stream().filter((cell) -> prefixes.stream().anyMatch(cell.name()::startsWith)).toList();
	}

}
