package org.lockspring.autoconfigure.internal.annotation;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.internal.method.LockDeclarations;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.PlannedLock;
import org.lockspring.autoconfigure.internal.annotation.ClassCode.Member;
import org.lockspring.autoconfigure.internal.annotation.ClassCode.MethodCode;
import org.lockspring.autoconfigure.internal.annotation.CodeFlow.Invocation;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Plain;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Request;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Text;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Risk;

import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds calls of locked methods on {@code this}. They bypass the proxy, so the method
 * runs without its lock.
 * <p>
 * A call is harmless if its caller holds the same lock already: through the proxy, it
 * would only enter that lock again. The class file must show that the keys are equal for
 * the arguments of the call.
 */
final class SelfInvocationCheck {

	/** Spring calls these methods on the object itself, whatever their modifiers. */
	private static final Set<String> LIFECYCLE = Set.of("Ljakarta/annotation/PostConstruct;",
			"Ljakarta/annotation/PreDestroy;");

	private final BeanCode code;

	private final boolean subclassed;

	private final boolean injectable;

	/** The locked methods, by each signature that leads to them. */
	private final Map<String, LockedMethod> locked = new HashMap<>();

	/** The declarations that {@code super} can reach, and that ask for a lock. */
	private final Set<Member> annotated = new HashSet<>();

	private final Set<MethodCode> reached = new HashSet<>();

	private final Set<Report> reports = new LinkedHashSet<>();

	/**
	 * Prepare the check of one class.
	 * @param methods its locked methods, at least one
	 * @param subclassed whether its proxy is a subclass
	 * @param injectable whether it is that of a bean, which can be injected into itself
	 */
	SelfInvocationCheck(List<LockedMethod> methods, boolean subclassed, boolean injectable) {
		Class<?> type = methods.get(0).type();
		this.code = new BeanCode(type);
		this.subclassed = subclassed;
		this.injectable = injectable;
		Stream.concat(Stream.of(type), ClassUtils.getAllInterfacesForClassAsSet(type).stream())
			.forEach((declaring) -> ReflectionUtils.doWithMethods(declaring,
					(declared) -> methods.stream()
						.filter((method) -> LockDeclarations.isImplementedBy(declared, method.method(), type))
						.forEach((method) -> register(declared, method))));
	}

	private void register(Method declared, LockedMethod method) {
		Class<?> owner = declared.getDeclaringClass();
		Member member = new Member(Type.getInternalName(owner), declared.getName(), Type.getMethodDescriptor(declared));
		this.locked.put(member.signature(), method);
		if (declared.equals(method.method()) || !LockDeclarations.find(declared, owner).isEmpty()) {
			this.annotated.add(member);
		}
	}

	/** Return a report for each call that bypasses a lock. */
	Set<Report> find() {
		List<MethodCode> entries = this.code.methods().filter(this::runsBehindProxy).toList();
		entries.stream().filter((method) -> !isHelper(method)).forEach(this::follow);
		entries.stream().filter((method) -> isHelper(method) && !this.reached.contains(method)).forEach(this::follow);
		return this.reports;
	}

	/**
	 * Return whether other objects can make a method run with the bean as {@code this}. A
	 * final method runs on the subclass itself, so its calls acquire their locks.
	 */
	private boolean runsBehindProxy(MethodCode method) {
		return method.isConstructor() || method.annotations.stream().anyMatch(LIFECYCLE::contains)
				|| !method.hasAny(Opcodes.ACC_PRIVATE | (this.subclassed ? Opcodes.ACC_FINAL : 0));
	}

	/** A protected method has the locks of its callers in the class, if there are any. */
	private boolean isHelper(MethodCode method) {
		return method.hasAny(Opcodes.ACC_PROTECTED) && !this.locked.containsKey(method.member.signature());
	}

	private void follow(MethodCode entry) {
		LockedMethod holder = entry.hasAny(Opcodes.ACC_PRIVATE) ? null : this.locked.get(entry.member.signature());
		List<CodeValue> arguments = new ArrayList<>(List.of(Plain.THIS));
		arguments.addAll(parameters(Type.getArgumentTypes(entry.member.descriptor()).length));
		SelfCalls.from(this.code, entry, arguments, (call, target, held) -> check(holder, held, call, target));
	}

	private static List<CodeValue> parameters(int count) {
		return IntStream.range(0, count).<CodeValue>mapToObj(Text::parameter).toList();
	}

	/** Check a call, and return whether its method continues the work of the holder. */
	private boolean check(@Nullable LockedMethod holder, List<Request> held, Invocation call, MethodCode target) {
		this.reached.add(target);
		LockedMethod callee = target.hasAny(Opcodes.ACC_PRIVATE) ? null : this.locked.get(target.member.signature());
		if (callee == null || (call.opcode() == Opcodes.INVOKESPECIAL
				&& (callee.equals(holder) || !this.annotated.contains(target.member)))) {
			return true;
		}
		if (!covers(holder, held, callee, call.arguments().subList(1, call.arguments().size()))) {
			this.reports.add(new Report(Risk.CALL_ON_THIS, true, callee.toString(),
					call.place()
							+ " calls the method on 'this', which bypasses the Spring bean: it runs without its lock"
							+ ((holder != null) ? ", for which that of " + holder + " is no substitute" : ""),
					remedy(callee)));
		}
		return false;
	}

	private String remedy(LockedMethod callee) {
		String others = "the method to another bean, use LockTemplate, or set lock.annotation.mode=aspectj and weave "
				+ "the class";
		return (this.injectable && this.subclassed)
				? "Add the field \"@Lazy @Autowired private %s self;\", and write self.%s(...). Or move %s"
					.formatted(callee.type().getSimpleName(), callee.method().getName(), others)
				: "Move " + others;
	}

	private static boolean covers(@Nullable LockedMethod holder, List<Request> requests, LockedMethod callee,
			List<CodeValue> arguments) {
		List<PlannedLock> own = (holder != null) ? holder.locks() : List.of();
		List<PlannedLock> senders = (holder != null) ? holder.senderLocks() : List.of();
		return (callee.guard() == null || (holder != null && holder.guard() != null))
				&& callee.locks().stream().allMatch((lock) -> covers(own, requests, lock, arguments))
				&& callee.senderLocks().stream().allMatch((lock) -> covers(senders, List.of(), lock, arguments));
	}

	private static boolean covers(List<PlannedLock> locks, List<Request> requests, PlannedLock wanted,
			List<CodeValue> arguments) {
		// A key that is a collection locks its elements
		Stream<Text> declared = locks.stream()
			.filter((lock) -> lock.covers(wanted))
			.flatMap((lock) -> new KeyTexts(lock.key(), parameters(lock.key().declaring().getParameterCount())).all())
			.flatMap((key) -> Stream.of(key, key.element()));
		Stream<Text> requested = requests.stream()
			.filter((request) -> wanted.once() == null && wanted.leader() == null
					&& request.mode().compareTo(wanted.request().mode()) >= 0)
			.map(Request::key);
		List<Text> keys = Stream.concat(declared, requested).filter(Text::isKnown).toList();
		return new KeyTexts(wanted.key(), arguments).all().allMatch(keys::contains);
	}

}
