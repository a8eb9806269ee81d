package org.lockspring.internal.submission;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Notices two requests to one method that are equal but for a header or a cookie whose
 * meaning is unknown. If it changes with each click, no duplicate is ever rejected.
 */
public final class UnknownSenders {

	private static final int MAX_NAME_LENGTH = 40;

	private final Duration within;

	private final Consumer<String> report;

	private @Nullable Seen last;

	private boolean reported;

	/**
	 * Create an instance.
	 * @param within how long duplicates are rejected
	 * @param report receives the name of the first such header
	 */
	public UnknownSenders(Duration within, Consumer<String> report) {
		this.within = within;
		this.report = report;
	}

	/**
	 * Compare a request with the one before it.
	 * @param digest stands for all but the unknown values
	 */
	synchronized void compare(String digest, Map<String, String> unknown) {
		Seen before = this.last;
		long now = System.nanoTime();
		this.last = this.reported ? null : new Seen(digest, unknown, now);
		if (this.reported || before == null || !before.digest().equals(digest)
				|| now - before.nanos() > this.within.toNanos()) {
			return;
		}
		Stream.concat(unknown.keySet().stream(), before.unknown().keySet().stream())
			.filter((name) -> !Objects.equals(unknown.get(name), before.unknown().get(name)))
			.findFirst()
			.ifPresent((name) -> {
				this.reported = true;
				this.report
					.accept(name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH)).replaceAll("[^\\w .-]", "?"));
			});
	}

	private record Seen(String digest, Map<String, String> unknown, long nanos) {
	}

}
