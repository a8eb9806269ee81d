package org.lockspring.autoconfigure.internal.check;

import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;

/**
 * Finds the properties that an unknown name was meant to be. Applications use the prefix
 * {@code lock} too, so a name that resembles none of ours has no correction.
 */
final class PropertyCorrections {

	private static final int NO_MATCH = Integer.MAX_VALUE;

	private static final int MISPLACED = 100;

	private final List<KnownProperty> known;

	/** The elements between the prefix and the last one, such as 'fencing'. */
	private final Set<String> groups;

	PropertyCorrections(List<KnownProperty> known) {
		this.known = known;
		this.groups = known.stream()
			.flatMap((property) -> PropertyWords.of(property.name()).parents().elements().stream())
			.collect(Collectors.toSet());
	}

	/** Return the closest properties; several if they are equally close. */
	List<KnownProperty> of(PropertyWords name, Object value) {
		TreeMap<Integer, List<KnownProperty>> byDistance = this.known.stream()
			.collect(Collectors.groupingBy((property) -> distance(name, value, property), TreeMap::new,
					Collectors.toList()));
		return byDistance.headMap(NO_MATCH).values().stream().findFirst().orElse(List.of());
	}

	private int distance(PropertyWords name, Object value, KnownProperty property) {
		PropertyWords ours = PropertyWords.of(property.name());
		String relative = ours.from(1).letters();
		if (List.of("lock" + relative, "locks" + relative, "springlock" + relative).contains(name.letters())) {
			return 0;
		}
		if (name.size() < 2 || !name.elements().get(0).equals("lock")) {
			return NO_MATCH;
		}
		return Math.min(misspelled(name.from(1), value, property), misplaced(name.from(1), value, property));
	}

	private static int misspelled(PropertyWords name, Object value, KnownProperty property) {
		PropertyWords ours = PropertyWords.of(property.name()).from(1);
		int length = ours.letters().length();
		int edits = edits(name.letters(), ours.letters());
		// Many words are one edit away from a short name, as LOCK_TTY is
		if (edits <= ((length < 8) ? 1 : 2) && (length > 4 || property.accepts(value))) {
			return edits;
		}
		// In one of our groups, a name may be further off: 'username',
		// 'connection-string'
		boolean sibling = ours.size() > 1 && name.parents().equals(ours.parents());
		boolean similar = edits <= ours.last().length() / 4 || name.last().startsWith(ours.last())
				|| (name.last().length() > 3 && ours.last().startsWith(name.last()));
		return (sibling && similar) ? edits : NO_MATCH;
	}

	/**
	 * Match the last element of a property with too few, too many or the wrong groups.
	 */
	private int misplaced(PropertyWords name, Object value, KnownProperty property) {
		PropertyWords ours = PropertyWords.of(property.name()).from(1);
		List<String> expected = ours.parents().elements();
		for (int start = 0; start < name.size(); start++) {
			List<String> found = name.slice(0, start).elements();
			if (name.from(start).letters().equals(ours.last()) && this.groups.containsAll(found)) {
				boolean related = !found.isEmpty() && (expected.containsAll(found) || found.containsAll(expected));
				if (related || isDistinctive(property, value)) {
					return MISPLACED - (int) found.stream().filter(expected::contains).count();
				}
			}
		}
		return NO_MATCH;
	}

	/** On its own, a word such as 'timeout' or 'prefix' could be anybody's. */
	private static boolean isDistinctive(KnownProperty property, Object value) {
		return property.isEnum() ? property.accepts(value)
				: property.hasElements() || property.name().getLastElement(Form.DASHED).contains("-");
	}

	/** Count the insertions, deletions, substitutions and swaps between two texts. */
	private static int edits(String from, String to) {
		int[][] table = new int[from.length() + 1][to.length() + 1];
		for (int i = 0; i <= from.length(); i++) {
			for (int j = 0; j <= to.length(); j++) {
				if (i == 0 || j == 0) {
					table[i][j] = i + j;
					continue;
				}
				int substitution = table[i - 1][j - 1] + ((from.charAt(i - 1) == to.charAt(j - 1)) ? 0 : 1);
				table[i][j] = Math.min(substitution, Math.min(table[i - 1][j], table[i][j - 1]) + 1);
				if (i > 1 && j > 1 && from.charAt(i - 1) == to.charAt(j - 2)
						&& from.charAt(i - 2) == to.charAt(j - 1)) {
					table[i][j] = Math.min(table[i][j], table[i - 2][j - 2] + 1);
				}
			}
		}
		return table[from.length()][to.length()];
	}

}
