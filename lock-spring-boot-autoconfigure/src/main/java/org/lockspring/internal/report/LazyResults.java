package org.lockspring.internal.report;

import java.lang.reflect.ParameterizedType;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.internal.report.LazyKind.Match;

import org.springframework.core.ResolvableType;

/** Refuses a result that would do its work after the lock has ended. */
public final class LazyResults {

	private static final Log logger = LogFactory.getLog(LazyResults.class);

	/** A collection may contain itself. */
	private static final int MAX_DEPTH = 3;

	private LazyResults() {
	}

	/** Check the declared result of a method, also inside a future or another wrapper. */
	public static void check(String method, ResolvableType result, Reporter reporter) {
		findDeclared(result, false)
			.forEach((match) -> reporter.report(match.kind().report(method, match.type(), true)));
	}

	/**
	 * The lock follows a publisher that a method declares, but none inside a wrapper.
	 * Only its value tells whether a future is finished.
	 */
	private static Stream<Match> findDeclared(ResolvableType result, boolean wrapped) {
		Class<?> type = result.resolve(Object.class);
		return LazyKind.of(type)
			.filter((match) -> match.kind() == LazyKind.ELEMENTS || (wrapped && match.kind() == LazyKind.PUBLISHER))
			.map(Stream::of)
			.orElseGet(() -> (result.getType() instanceof ParameterizedType)
					? Stream.of(result.getGenerics()).flatMap((part) -> findDeclared(part, true)) : Stream.empty());
	}

	/**
	 * Check the value that a critical section has produced, without waiting. A refused
	 * value is closed, because nobody else can return the connection of a stream.
	 * @param awaitsFutures whether the caller keeps the lock for unfinished futures
	 * @param keepsLock whether the lock outlasts the call, and so covers lazy elements
	 * @return those futures
	 */
	public static List<Object> checkValue(String caller, String key, @Nullable Object result, boolean awaitsFutures,
			BooleanSupplier keepsLock, Reporter reporter) {
		List<Object> futures = new ArrayList<>(0);
		List<Unfinished> found = unfinished(result);
		for (Unfinished part : found) {
			Match match = part.match();
			if (awaitsFutures && match.kind() == LazyKind.FUTURE) {
				futures.add(part.value());
				continue;
			}
			if (match.kind() == LazyKind.ELEMENTS && keepsLock.getAsBoolean()) {
				continue;
			}
			try {
				reporter.report(match.kind()
					.report(caller.isEmpty() ? "LockTemplate" : caller, match.type(), part.isError())
					.underLock(key));
			}
			catch (InvalidLockDefinitionException refusal) {
				found.forEach((each) -> each.close(refusal));
				throw refusal;
			}
		}
		return futures;
	}

	private static List<Unfinished> unfinished(@Nullable Object result) {
		List<Unfinished> found = new ArrayList<>(0);
		try {
			find(result, 0, false, found);
		}
		catch (RuntimeException ex) {
			// Another thread may be changing a collection
			logger.debug("The result of a critical section cannot be checked", ex);
		}
		return found;
	}

	private static void find(@Nullable Object value, int depth, boolean element, List<Unfinished> found) {
		if (value == null || depth > MAX_DEPTH) {
			return;
		}
		Optional<Match> match = LazyKind.of(value.getClass());
		if (match.isPresent() && !ResultParts.isComplete(value)) {
			found.add(new Unfinished(value, match.get(), element));
			return;
		}
		for (Object part : ResultParts.of(value)) {
			find(part, depth + 1, element || match.isEmpty(), found);
		}
	}

	/**
	 * A part of a result that has work left.
	 *
	 * @param element whether a collection, an array or an {@code Optional} contains it
	 */
	private record Unfinished(Object value, Match match, boolean element) {

		/** A collection of tasks may be mere data, such as the jobs of a queue. */
		boolean isError() {
			return !this.element || this.match.kind() != LazyKind.TASK;
		}

		void close(Throwable refusal) {
			try {
				if (this.match.kind() == LazyKind.ELEMENTS && this.value instanceof AutoCloseable elements) {
					elements.close();
				}
			}
			catch (Exception ex) {
				refusal.addSuppressed(ex);
			}
		}

	}

}
