package org.lockspring.autoconfigure.internal.annotation;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.autoconfigure.internal.annotation.ClassCode.MethodCode;
import org.lockspring.autoconfigure.internal.annotation.CodeFlow.Invocation;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Instance;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Lambda;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Plain;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Request;

import org.springframework.asm.Opcodes;

/**
 * Finds the calls on {@code this} that one call of a bean leads to: in its method, and in
 * the helpers, lambdas and inner objects that it passes {@code this} to. A lambda or an
 * object that is given to unknown code counts as called there.
 */
final class SelfCalls {

	/** A recursive method may have other arguments at each level. */
	private static final int MAX_VISITS = 64;

	/** The methods of collections and streams that pass each element to a lambda. */
	private static final Set<String> ITERATING = Set.of("forEach", "forEachOrdered", "map", "flatMap", "filter");

	/** By name, because Reactor and Kotlin are optional. */
	private static final Set<String> TEMPLATES = Set.of("org/lockspring/core/LockOperations",
			"org/lockspring/core/LockTemplate", "org/lockspring/core/ReactiveLockTemplate",
			"org/lockspring/kotlin/LockOperationsExtensionsKt");

	private final BeanCode code;

	private final Listener listener;

	private final Map<MethodCode, Set<Visit>> visits = new HashMap<>();

	private final Deque<Visit> pending = new ArrayDeque<>();

	private SelfCalls(BeanCode code, Listener listener) {
		this.code = code;
		this.listener = listener;
	}

	/**
	 * Follow a call.
	 * @param arguments begin with the receiver; missing ones are unknown
	 */
	static void from(BeanCode code, MethodCode method, List<CodeValue> arguments, Listener listener) {
		SelfCalls calls = new SelfCalls(code, listener);
		calls.add(new Visit(method, arguments, List.of(), null));
		while (!calls.pending.isEmpty()) {
			calls.visit(calls.pending.remove());
		}
	}

	private void add(Visit visit) {
		Set<Visit> earlier = this.visits.computeIfAbsent(visit.method(), (method) -> new HashSet<>());
		if (earlier.size() < MAX_VISITS && earlier.add(visit)) {
			this.pending.add(visit);
		}
	}

	private void visit(Visit visit) {
		CodeFlow flow = this.code.flow(visit.method(), visit.arguments());
		StackTraceElement place = visit.place();
		List<Request> held = visit.held();
		flow.invocations().forEach((call) -> call((place != null) ? call.at(place) : call, held));
		flow.stores()
			.stream()
			.filter((store) -> !this.code.keeps(store))
			.forEach((store) -> release(store.value(), Plain.UNKNOWN, held));
		flow.released().forEach((value) -> release(value, Plain.UNKNOWN, held));
	}

	private void call(Invocation call, List<Request> held) {
		List<CodeValue> arguments = call.arguments();
		if (arguments.stream().noneMatch(CodeValue::reachesThis)) {
			return;
		}
		if (call.receiver() instanceof Lambda lambda && lambda.name().equals(call.callee().name())) {
			call(Invocation.of(lambda, arguments.subList(1, arguments.size())), held);
			return;
		}
		MethodCode callee = this.code.resolve(call);
		if (callee != null && (call.receiver() != Plain.THIS || this.listener.called(call, callee, held))
				&& !callee.instructions.isEmpty()) {
			add(new Visit(callee, arguments, held, isGenerated(callee) ? call.place() : null));
			return;
		}
		CodeValue given = ITERATING.contains(call.callee().name()) ? call.receiver().text().element() : Plain.UNKNOWN;
		List<Request> inside = Stream.concat(held.stream(), acquired(call)).distinct().toList();
		arguments.stream().skip(call.isConstructor() ? 1 : 0).forEach((value) -> release(value, given, inside));
	}

	/** Return the lock under which a template runs the callback of a call. */
	private static Stream<Request> acquired(Invocation call) {
		if (!TEMPLATES.contains(call.callee().owner()) || call.arguments().size() < 3) {
			return Stream.empty();
		}
		CodeValue lock = call.arguments().get(1);
		return Stream.of((lock instanceof Request request) ? request : new Request(lock.text(), LockMode.EFFICIENCY));
	}

	/** Return whether a compiler has written a method, only to call another one. */
	private static boolean isGenerated(MethodCode method) {
		String name = method.member.name();
		return method.hasAny(Opcodes.ACC_BRIDGE) || name.startsWith("access$") || name.endsWith("$default");
	}

	/** Assume that unknown code calls a value, with this first argument. */
	private void release(CodeValue value, CodeValue argument, List<Request> held) {
		if (value instanceof Lambda lambda) {
			call(Invocation.of(lambda, List.of(argument)), held);
		}
		else if (value instanceof Instance object) {
			this.code.callbacks(object)
				.forEach((method) -> add(new Visit(method, List.of(object, argument), held, null)));
		}
	}

	interface Listener {

		/**
		 * Receive a call on {@code this}.
		 * @param target the method that it runs
		 * @param held the locks of the templates around it
		 * @return whether to look into that method too
		 */
		boolean called(Invocation call, MethodCode target, List<Request> held);

	}

	/**
	 * A method with its arguments.
	 *
	 * @param place the line of the source that a generated method stands for
	 */
	private record Visit(MethodCode method, List<CodeValue> arguments, List<Request> held,
			@Nullable StackTraceElement place) {

	}

}
