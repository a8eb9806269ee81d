package org.lockspring.autoconfigure.internal.annotation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

import org.lockspring.annotation.internal.method.LockDeclarations;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Risk;

import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds calls of locked methods on {@code this}. They bypass the proxy, so the method
 * runs without its lock.
 * <p>
 * A call is harmless if its caller holds the same lock already: through the proxy, it
 * would only enter that lock again. Two locks are the same if the texts of their keys are
 * equal. The arguments of the call may still differ, which this check cannot see.
 *
 * @param calls the calls in the class of the bean, or in one of its supertypes
 * @param locked the locked methods of the bean, by their names in {@code calls}
 */
record SelfInvocationCheck(SelfCalls calls, Map<String, LockedMethod> locked) {

	private static final String REMEDY = "Move the method to another bean, use LockTemplate, or set "
			+ "lock.annotation.mode=aspectj and weave the class";

	/** Return a report for each call that bypasses one of the locks of a bean. */
	static Stream<Report> check(List<LockedMethod> methods) {
		Class<?> type = methods.get(0).type();
		Map<String, LockedMethod> locked = new HashMap<>();
		ReflectionUtils.doWithMethods(type,
				(declared) -> methods.stream()
					.filter((method) -> LockDeclarations.isImplementedBy(declared, method.method(), type))
					.forEach((method) -> locked.put(declared.getName() + Type.getMethodDescriptor(declared), method)));
		Set<String> overridden = new HashSet<>();
		return Stream
			.concat(Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass),
					ClassUtils.getAllInterfacesForClassAsSet(type).stream())
			.filter((declaring) -> !declaring.getName().startsWith("java."))
			.flatMap((declaring) -> new SelfInvocationCheck(SelfCalls.in(declaring, overridden), locked).find());
	}

	private Stream<Report> find() {
		return this.calls.all().stream().flatMap((call) -> {
			LockedMethod callee = this.calls.isPrivate(call.callee()) ? null : this.locked.get(call.callee());
			return (callee == null || holdsLocks(call.caller(), callee, new HashSet<>())) ? Stream.empty()
					: Stream.of(new Report(Risk.CALL_ON_THIS, true, callee.toString(),
							call.place() + " calls the method on 'this', which bypasses the Spring "
									+ "bean: it runs without its lock",
							REMEDY));
		});
	}

	/**
	 * Return whether a method always runs under the locks of another one: they are its
	 * own, or it is private, for example a lambda, and all of its callers hold them.
	 */
	private boolean holdsLocks(String caller, LockedMethod callee, Set<String> seen) {
		LockedMethod holder = this.locked.get(caller);
		if (!seen.add(caller) || (holder != null && holder.covers(callee))) {
			return true;
		}
		List<SelfCalls.Call> callers = this.calls.callsOf(caller);
		return this.calls.isPrivate(caller) && !callers.isEmpty()
				&& callers.stream().allMatch((call) -> holdsLocks(call.caller(), callee, seen));
	}

}
