package org.lockspring.web.internal.submission;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Notices two requests to one method that are equal but for values whose meaning is
 * unknown. If one of them changes with each click, no duplicate is ever rejected.
 */
final class NearDuplicates {

	/** Other users' requests arrive between two clicks, each with up to two digests. */
	private static final int MAX_REQUESTS = 400;

	private static final int MAX_VALUES = 100;

	private static final int MAX_NAMES = 5;

	private static final int MAX_NAME_LENGTH = 60;

	private final Duration within;

	private final Map<String, Seen> recent = new LinkedHashMap<>();

	private boolean found;

	/** Create an instance, given how long duplicates are rejected. */
	NearDuplicates(Duration within) {
		this.within = within;
	}

	/**
	 * Compare a request with the recent ones.
	 * @param digest stands for all but the unknown values
	 * @return the names that differ, safe for a log; {@code null} but for the first time
	 */
	synchronized @Nullable String compare(String digest, Map<String, String> unknown) {
		if (this.found) {
			return null;
		}
		// The values may be credentials, and a form may have many
		Map<String, Integer> hashes = new TreeMap<>();
		unknown.entrySet()
			.stream()
			.limit(MAX_VALUES)
			.forEach((value) -> hashes.put(shorten(value.getKey()), value.getValue().hashCode()));
		long now = System.nanoTime();
		Seen before = this.recent.remove(digest);
		this.recent.put(digest, new Seen(hashes, now));
		if (this.recent.size() > MAX_REQUESTS) {
			this.recent.remove(this.recent.keySet().iterator().next());
		}
		if (before == null || now - before.nanos() > this.within.toNanos() || before.hashes().equals(hashes)) {
			return null;
		}
		this.found = true;
		this.recent.clear();
		return Stream.concat(hashes.keySet().stream(), before.hashes().keySet().stream())
			.distinct()
			.filter((name) -> !Objects.equals(hashes.get(name), before.hashes().get(name)))
			.limit(MAX_NAMES)
			.map((name) -> "the " + name.replaceAll("[^\\w .-]", "?").replaceFirst(" ", " '") + "'")
			.collect(Collectors.joining(", "));
	}

	synchronized void forget(String digest) {
		this.recent.remove(digest);
	}

	private static String shorten(String name) {
		return name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH));
	}

	private record Seen(Map<String, Integer> hashes, long nanos) {
	}

}
