package org.lockspring.internal.base.report;

import java.lang.reflect.ParameterizedType;
import java.util.Enumeration;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.Spliterator;
import java.util.stream.BaseStream;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.core.ResolvableType;

/** Reports a result that can do its work after the lock has ended. */
public final class LazyResults {

	private static final List<Class<?>> TYPES = List.of(BaseStream.class, Iterator.class, Spliterator.class,
			Enumeration.class);

	private static final Set<String> OPTIONAL_TYPES = Set.of("kotlin.sequences.Sequence",
			"org.apache.ibatis.cursor.Cursor");

	private LazyResults() {
	}

	/** Check the declared result of a method, also inside a future or another wrapper. */
	public static void check(String method, ResolvableType result, Reporter reporter) {
		Class<?> type = result.resolve(Object.class);
		if (OPTIONAL_TYPES.contains(type.getName()) || TYPES.stream().anyMatch((lazy) -> lazy.isAssignableFrom(type))) {
			report(method, type, reporter);
		}
		else if (result.getType() instanceof ParameterizedType) {
			Stream.of(result.getGenerics()).forEach((part) -> check(method, part, reporter));
		}
	}

	/** Check what a callback has returned. */
	public static void checkValue(String caller, @Nullable Object result, Reporter reporter) {
		for (Class<?> type : TYPES) {
			if (type.isInstance(result)) {
				report(caller.isEmpty() ? "LockTemplate" : caller, (result instanceof Stream<?>) ? Stream.class : type,
						reporter);
			}
		}
	}

	/** Not certain, because the elements may be complete. */
	private static void report(String subject, Class<?> type, Reporter reporter) {
		reporter.suspect(Risk.LAZY_RESULT, subject,
				"it returns a lazy %s. What that reads or writes when the caller consumes it runs without the lock"
					.formatted(type.getSimpleName()),
				"Collect the elements under the lock, and return a List");
	}

}
