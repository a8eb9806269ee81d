package org.lockspring.internal.report;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Looks at a result without running or loading any part of it. Types are known by name,
 * because most belong to optional libraries.
 */
final class ResultParts {

	/** Any other collection may be a view, which a look at its elements would load. */
	private static final Set<Class<?>> PLAIN_COLLECTIONS = Set.of(ArrayList.class, LinkedList.class, HashSet.class,
			LinkedHashSet.class, HashMap.class, LinkedHashMap.class, Arrays.class, List.of().getClass().getNestHost());

	/** Code may choose these by the number of elements, in place of a plain one. */
	private static final Set<Class<?>> SHORT_ITERATORS = Set.of(Collections.emptyIterator().getClass(),
			Collections.emptyListIterator().getClass(), Collections.singleton(0).iterator().getClass());

	/** {@code Mono.just}, {@code empty} and {@code error}, and the same of a Flux. */
	private static final String SCALAR = "reactor.core.Fuseable$ScalarCallable";

	/** {@code Flux.just} and {@code range} for more than one element. */
	private static final Set<String> CONSTANT_PUBLISHERS = Set.of("reactor.core.publisher.FluxArray",
			"reactor.core.publisher.FluxRange");

	private ResultParts() {
	}

	/** Return whether a value of a {@link LazyKind} shows that it has no work left. */
	static boolean isComplete(Object value) {
		if (value instanceof CompletionStage<?> stage) {
			return stage.toCompletableFuture().isDone();
		}
		if (value instanceof Future<?> plain) {
			return plain.isDone();
		}
		if (value instanceof Iterator) {
			return isPlain(value) || SHORT_ITERATORS.contains(value.getClass());
		}
		Class<?> source = withoutTracing(value).getClass();
		return supertype(source, SCALAR).isPresent() || CONSTANT_PUBLISHERS.contains(source.getName())
				|| call(value, "kotlinx.coroutines.Job", "isCompleted")
					.or(() -> call(value, "org.springframework.web.context.request.async.DeferredResult", "hasResult"))
					.filter(Boolean.TRUE::equals)
					.isPresent();
	}

	/** Reactor's debug mode wraps each publisher. */
	private static Object withoutTracing(Object value) {
		String name = value.getClass().getName();
		if (!name.startsWith("reactor.core.publisher.") || !name.endsWith("OnAssembly")) {
			return value;
		}
		return call(value, "reactor.core.Scannable", "parents").flatMap((parents) -> ((Stream<?>) parents).findFirst())
			.map(ResultParts::withoutTracing)
			.orElse(value);
	}

	/** Return what a complete value contains, as far as that is safe to see. */
	static Collection<?> of(Object value) {
		if (value instanceof Optional<?> optional) {
			return optional.stream().toList();
		}
		if (value instanceof CompletionStage<?> stage) {
			CompletableFuture<?> finished = stage.toCompletableFuture();
			return finished.isCompletedExceptionally() ? List.of() : Stream.ofNullable(finished.getNow(null)).toList();
		}
		if (value instanceof Callable<?> scalar && supertype(value.getClass(), SCALAR).isPresent()) {
			return Stream.ofNullable(valueOf(scalar)).toList();
		}
		if (value instanceof Object[] array) {
			return Arrays.asList(array);
		}
		if (value instanceof Map<?, ?> map && isPlain(map)) {
			return map.values();
		}
		return (value instanceof Collection<?> elements && isPlain(elements)) ? elements : List.of();
	}

	private static @Nullable Object valueOf(Callable<?> scalar) {
		try {
			return scalar.call();
		}
		catch (Throwable ex) {
			return null; // Mono.error
		}
	}

	private static boolean isPlain(Object value) {
		return PLAIN_COLLECTIONS.contains(value.getClass().getNestHost());
	}

	private static Optional<Class<?>> supertype(Class<?> type, String name) {
		return LazyKind.supertypes(type).filter((each) -> each.getName().equals(name)).findFirst();
	}

	private static Optional<Object> call(Object value, String type, String method) {
		return supertype(value.getClass(), type)
			.map((owner) -> ReflectionUtils.invokeMethod(ClassUtils.getMethod(owner, method), value));
	}

}
