package org.lockspring.faults;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

import org.lockspring.faults.matrix.Cell;

/**
 * Lists many runs in a few lines, such as <code>- redis/{cut, partition}</code>.
 */
final class RunNames {

	private RunNames() {
	}

	static String list(List<Cell> cells) {
		Map<String, Set<String>> groups = new TreeMap<>();
		for (Cell cell : cells) {
			String[] parts = cell.name().split("/", 2);
			groups.computeIfAbsent(parts[0], (group) -> new TreeSet<>()).add(parts[1]);
		}
		StringBuilder text = new StringBuilder();
		groups.forEach((group, names) -> text.append("- %s/{%s}\n".formatted(group, String.join(", ", names))));
		return text.toString();
	}

}
