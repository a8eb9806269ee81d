package org.lockspring.internal.report;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import org.lockspring.internal.Memo;

import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * The ways in which a result can work after its lock has ended. Types are known by name,
 * because most belong to optional libraries.
 */
enum LazyKind {

	ELEMENTS("it returns a lazy %s. What that reads or writes when the caller consumes it runs without the lock",
			"Collect the elements under the lock, and return a List: try (stream) { return stream.toList(); }, or "
					+ "iterator.forEachRemaining(list::add)",
			"java.util.stream.Stream", "java.util.stream.IntStream", "java.util.stream.LongStream",
			"java.util.stream.DoubleStream", "java.util.stream.BaseStream", "java.util.Iterator",
			"java.util.Spliterator", "java.util.Enumeration", "kotlin.sequences.Sequence",
			"org.apache.ibatis.cursor.Cursor"),

	FUTURE("it returns an unfinished %s, whose work goes on after the transaction that holds the lock or records "
			+ "the run", "Wait for the work under the lock: return future.get()", "java.util.concurrent.Future",
			"java.util.concurrent.CompletionStage", "kotlinx.coroutines.Job"),

	PUBLISHER("it returns a %s, whose work begins with a later subscription, without the lock",
			"Use ReactiveLockTemplate: template.execute(key, (lease) -> mono), or "
					+ "template.executeMany(LockRequest.of(key), (lease) -> flux). Or let a locked method declare one "
					+ "Mono or Flux for all of the work",
			"reactor.core.publisher.Mono", "reactor.core.publisher.Flux", "org.reactivestreams.Publisher",
			"java.util.concurrent.Flow$Publisher"),

	TASK("it returns a %s, whose work is done later, without the lock",
			"Acquire the lock in the code that does the work", "java.util.concurrent.Callable",
			"org.springframework.web.context.request.async.DeferredResult",
			"org.springframework.web.context.request.async.WebAsyncTask",
			"org.springframework.web.servlet.mvc.method.annotation.ResponseBodyEmitter",
			"org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody");

	private static final Map<Class<?>, Optional<Match>> matches = new ConcurrentReferenceHashMap<>();

	private final String problem;

	private final String remedy;

	/** The more specific types come first. */
	@SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
	private final List<String> types;

	LazyKind(String problem, String remedy, String... types) {
		this.problem = problem;
		this.remedy = remedy;
		this.types = List.of(types);
	}

	static Optional<Match> of(Class<?> type) {
		return Memo.in(matches, type, LazyKind::find);
	}

	private static Optional<Match> find(Class<?> type) {
		return Arrays.stream(values())
			.flatMap((kind) -> kind.types.stream()
				.flatMap((name) -> supertypes(type).filter((each) -> each.getName().equals(name)))
				.map((each) -> new Match(kind, each)))
			.findFirst()
			.or(() -> Optional.of(type)
				.filter((each) -> !each.getName().startsWith("java."))
				.map((each) -> ReactiveAdapterRegistry.getSharedInstance().getAdapter(each))
				.map((adapter) -> new Match(PUBLISHER, adapter.getReactiveType())));
	}

	/** Return a type and all of its supertypes. */
	static Stream<Class<?>> supertypes(Class<?> type) {
		return Stream.concat(Stream.of(type),
				Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
					.flatMap(LazyKind::supertypes));
	}

	Report report(String subject, Class<?> type, boolean error) {
		return new Report(Risk.LAZY_RESULT, error, subject, this.problem.formatted(type.getSimpleName()), this.remedy);
	}

	/** A kind, and the supertype by which users know a class. */
	record Match(LazyKind kind, Class<?> type) {

	}

}
