package org.lockspring.internal.report;

import java.lang.reflect.ParameterizedType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.report.LazyKind.Match;

import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reports a result that can do its work after the lock has ended. */
public final class LazyResults {

	private static final Log logger = LogFactory.getLog(LazyResults.class);

	/** Any other collection may be a view, which a look at its elements would load. */
	private static final Set<Class<?>> PLAIN_COLLECTIONS = Set.of(ArrayList.class, LinkedList.class, HashSet.class,
			LinkedHashSet.class, Arrays.class, List.of().getClass().getNestHost());

	/** A collection may contain itself. */
	private static final int MAX_DEPTH = 3;

	private LazyResults() {
	}

	/** Check the declared result of a method, also inside a future or another wrapper. */
	public static void check(String method, ResolvableType result, Reporter reporter) {
		findDeclared(result, false).forEach((match) -> reporter.report(match.kind().report(method, match.type())));
	}

	/**
	 * The lock follows a publisher that a method declares, but none inside a wrapper.
	 * Only its value tells whether a future is finished.
	 */
	private static Stream<Match> findDeclared(ResolvableType result, boolean wrapped) {
		Class<?> type = result.resolve(Object.class);
		return LazyKind.of(type)
			.map(Match::kind)
			.filter((kind) -> kind == LazyKind.ELEMENTS || (wrapped && kind == LazyKind.PUBLISHER))
			.map((kind) -> Stream.of(new Match(kind, type)))
			.orElseGet(() -> (result.getType() instanceof ParameterizedType)
					? Stream.of(result.getGenerics()).flatMap((part) -> findDeclared(part, true)) : Stream.empty());
	}

	/**
	 * Check the value that a critical section has produced. Neither changes it, nor
	 * waits.
	 * @param declared its declared type, which startup has checked
	 * @return the report, if its work may still be to come
	 */
	public static Optional<Report> checkValue(String caller, @Nullable Object result,
			Supplier<ResolvableType> declared) {
		try {
			return find(result, 0).filter((match) -> findDeclared(declared.get(), false).findAny().isEmpty())
				.map((match) -> match.kind().report(caller.isEmpty() ? "LockTemplate" : caller, match.type()));
		}
		catch (RuntimeException ex) {
			// Another thread may be changing a collection
			logger.debug("The result of a critical section cannot be checked", ex);
			return Optional.empty();
		}
	}

	private static Optional<Match> find(@Nullable Object value, int depth) {
		if (value == null || depth > MAX_DEPTH) {
			return Optional.empty();
		}
		Optional<Match> match = LazyKind.of(value.getClass());
		if (match.isPresent() && (match.get().kind() != LazyKind.FUTURE || !isFinished(value))) {
			return match;
		}
		for (Object part : parts(value)) {
			Optional<Match> found = find(part, depth + 1);
			// The first element stands for the others, unless it is a finished future
			if (found.isPresent() || part == null || LazyKind.of(part.getClass()).isEmpty()) {
				return found;
			}
		}
		return Optional.empty();
	}

	private static boolean isFinished(Object future) {
		if (future instanceof CompletionStage<?> stage) {
			return stage.toCompletableFuture().isDone();
		}
		if (future instanceof Future<?> plain) {
			return plain.isDone();
		}
		// Kotlin is optional
		return LazyKind.supertypes(future.getClass())
			.filter((type) -> type.getName().equals("kotlinx.coroutines.Job"))
			.anyMatch((job) -> Boolean.TRUE
				.equals(ReflectionUtils.invokeMethod(ClassUtils.getMethod(job, "isCompleted"), future)));
	}

	private static Collection<?> parts(Object value) {
		if (value instanceof Optional<?> optional) {
			return optional.stream().toList();
		}
		if (value instanceof CompletionStage<?> stage) {
			CompletableFuture<?> finished = stage.toCompletableFuture();
			return finished.isCompletedExceptionally() ? List.of() : Stream.ofNullable(finished.getNow(null)).toList();
		}
		if (value instanceof Object[] array) {
			return Arrays.asList(array);
		}
		return (value instanceof Collection<?> elements && PLAIN_COLLECTIONS.contains(value.getClass().getNestHost()))
				? elements : List.of();
	}

}
