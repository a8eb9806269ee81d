package org.lockspring.internal.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.lockspring.InvalidLockDefinitionException;

/**
 * Collects the refusals of checks that change nothing, so that one exception lists them
 * all. Not thread-safe.
 */
public final class Mistakes {

	private final Map<String, InvalidLockDefinitionException> found = new LinkedHashMap<>();

	private final List<RuntimeException> failures = new ArrayList<>();

	private final List<Runnable> followUps = new ArrayList<>();

	/** Run a check. Its first mistake ends it, because others may follow from that. */
	public void check(Runnable check) {
		try {
			check.run();
		}
		catch (RuntimeException ex) {
			add(ex);
		}
	}

	public <T> void checkEach(Iterable<T> items, Consumer<T> check) {
		items.forEach((item) -> check(() -> check.accept(item)));
	}

	public void add(RuntimeException failure) {
		if (failure instanceof Several several) {
			several.parts.forEach(this::add);
		}
		else if (failure instanceof InvalidLockDefinitionException mistake) {
			String subject = mistake.getSubject();
			// A bean can refuse the same property in other words
			this.found.put(subject.startsWith("lock.") ? subject.split(" ", 2)[0] : subject + mistake.getProblem(),
					mistake);
		}
		else {
			this.failures.add(failure);
		}
	}

	public boolean isEmpty() {
		return this.found.isEmpty() && this.failures.isEmpty();
	}

	/** Postpone a step that changes something until all checks have passed. */
	public void ifNone(Runnable step) {
		this.followUps.add(step);
	}

	/** Throw the {@link #failure()}, or else take the postponed steps. */
	public void finish() {
		if (!isEmpty()) {
			throw failure();
		}
		this.followUps.forEach(Runnable::run);
	}

	/** Return the only mistake, or the list. Other failures are suppressed. */
	public RuntimeException failure() {
		List<InvalidLockDefinitionException> all = List.copyOf(this.found.values());
		RuntimeException failure = all.isEmpty() ? this.failures.get(0)
				: (all.size() == 1) ? all.get(0) : new Several(all);
		this.failures.stream().filter((other) -> !other.equals(failure)).forEach(failure::addSuppressed);
		return failure;
	}

	private static final class Several extends InvalidLockDefinitionException {

		private final transient List<InvalidLockDefinitionException> parts;

		Several(List<InvalidLockDefinitionException> parts) {
			super("The locks",
					parts.size() + " mistakes were found."
							+ numbered(parts, InvalidLockDefinitionException::getProblem),
					"Correct each of them." + numbered(parts, InvalidLockDefinitionException::getRemedy));
			this.parts = parts;
		}

		private static String numbered(List<InvalidLockDefinitionException> parts,
				Function<InvalidLockDefinitionException, String> text) {
			return IntStream.range(0, parts.size())
				.mapToObj((i) -> "\n\n%d. %s: %s".formatted(i + 1, parts.get(i).getSubject(), text.apply(parts.get(i))))
				.collect(Collectors.joining("."));
		}

	}

}
