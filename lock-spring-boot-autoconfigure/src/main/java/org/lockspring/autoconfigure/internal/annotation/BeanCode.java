package org.lockspring.autoconfigure.internal.annotation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.autoconfigure.internal.annotation.ClassCode.Member;
import org.lockspring.autoconfigure.internal.annotation.ClassCode.MethodCode;
import org.lockspring.autoconfigure.internal.annotation.CodeFlow.Invocation;
import org.lockspring.autoconfigure.internal.annotation.CodeFlow.Store;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Closure;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Instance;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Plain;

import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;

/**
 * The code of a bean's class, of its supertypes, and of other classes in their packages.
 * It knows which method a call runs, and what constructors leave in final fields.
 */
final class BeanCode {

	private final Class<?> type;

	private final Map<String, ClassCode> classes = new HashMap<>();

	private final List<ClassCode> superclasses;

	private final Set<String> packages;

	/** The method that a virtual call on the bean runs, by its signature. */
	private final Map<String, MethodCode> virtual = new LinkedHashMap<>();

	private final Map<CodeValue, Map<String, CodeValue>> fields = new HashMap<>();

	BeanCode(Class<?> type) {
		this.type = type;
		this.superclasses = Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
			.map((each) -> read(Type.getInternalName(each)))
			.toList();
		List<Class<?>> interfaces = new ArrayList<>();
		ClassUtils.getAllInterfacesForClassAsSet(type).forEach((each) -> addInterface(each, interfaces));
		List<ClassCode> supertypes = Stream
			.concat(this.superclasses.stream(), interfaces.stream().map((each) -> read(Type.getInternalName(each))))
			.toList();
		this.packages = supertypes.stream().map((each) -> packageOf(each.name)).collect(Collectors.toSet());
		supertypes.stream()
			.flatMap((each) -> each.methods.values().stream())
			.filter((method) -> !method.hasAny(Opcodes.ACC_PRIVATE | Opcodes.ACC_STATIC) && !method.isConstructor())
			.forEach((method) -> this.virtual.putIfAbsent(method.member.signature(), method));
	}

	/** An interface precedes those that it extends, whose methods it may override. */
	private static void addInterface(Class<?> type, List<Class<?>> interfaces) {
		interfaces.remove(type);
		interfaces.add(type);
		Stream.of(type.getInterfaces()).forEach((parent) -> addInterface(parent, interfaces));
	}

	private static String packageOf(String name) {
		return name.substring(0, name.lastIndexOf('/') + 1);
	}

	private ClassCode read(String name) {
		return this.classes.computeIfAbsent(name, (absent) -> new ClassCode(name, this.type.getClassLoader()));
	}

	/** Return the constructors and instance methods that are not overridden. */
	Stream<MethodCode> methods() {
		return Stream.concat(
				this.superclasses.stream()
					.flatMap((each) -> each.methods.values().stream())
					.filter((method) -> method.isConstructor()
							|| (method.hasAny(Opcodes.ACC_PRIVATE) && !method.hasAny(Opcodes.ACC_STATIC))),
				this.virtual.values().stream());
	}

	/** Return the methods of an object that unknown code may call. */
	Stream<MethodCode> callbacks(Instance object) {
		return hierarchy(object.type()).takeWhile((each) -> isFollowed(each.name))
			.flatMap((each) -> each.methods.values()
				.stream()
				.filter((method) -> method.hasAny(Opcodes.ACC_PUBLIC | Opcodes.ACC_PROTECTED)
						|| !each.called.contains(method.member.signature())))
			.filter((method) -> !method.hasAny(Opcodes.ACC_STATIC | Opcodes.ACC_SYNTHETIC) && !method.isConstructor())
			.filter((method) -> method.equals(find(object.type(), method.member)));
	}

	/** Kotlin's continuation only resumes the method that has created it. */
	private boolean isFollowed(String name) {
		return this.packages.contains(packageOf(name))
				&& !"kotlin/coroutines/jvm/internal/ContinuationImpl".equals(read(name).superclass);
	}

	private Stream<ClassCode> hierarchy(String name) {
		ClassCode code = read(name);
		return Stream.concat(Stream.of(code), Stream.ofNullable(code.superclass).flatMap(this::hierarchy));
	}

	private @Nullable MethodCode find(String owner, Member method) {
		return hierarchy(owner).map((each) -> each.methods.get(method.signature()))
			.filter(Objects::nonNull)
			.findFirst()
			.orElse(null);
	}

	/** Return the method that a call runs; {@code null} if it is not followed. */
	@Nullable MethodCode resolve(Invocation call) {
		Member callee = call.callee();
		CodeValue receiver = call.receiver();
		boolean followed = receiver == Plain.THIS || (receiver instanceof Instance object && isFollowed(object.type()))
				|| (call.opcode() == Opcodes.INVOKESTATIC && isFollowed(callee.owner()));
		if (!followed) {
			return null;
		}
		MethodCode named = find(callee.owner(), callee);
		if (call.opcode() == Opcodes.INVOKESPECIAL
				|| (named != null && named.hasAny(Opcodes.ACC_PRIVATE | Opcodes.ACC_STATIC))) {
			return named;
		}
		return (receiver instanceof Instance object) ? find(object.type(), callee)
				: this.virtual.get(callee.signature());
	}

	CodeFlow flow(MethodCode method, List<CodeValue> arguments) {
		return new CodeFlow(method, arguments, this::field);
	}

	/** Return whether a later access to the field finds the stored value. */
	boolean keeps(Store store) {
		// Spring may inject the proxy into a field that began as 'this'
		return (store.object() instanceof Instance
				|| (store.object() == Plain.THIS && store.value() instanceof Closure))
				&& read(store.field().owner()).finalFields.contains(store.field().name());
	}

	private CodeValue field(CodeValue object, String name) {
		CodeValue otherwise = object.text().member(name);
		if (!object.reachesThis()) {
			return otherwise;
		}
		Map<String, CodeValue> known = this.fields.get(object);
		if (known == null) {
			// A constructor may read the fields that it has set
			known = new HashMap<>();
			this.fields.put(object, known);
			construct(object, known);
		}
		return known.getOrDefault(name, otherwise);
	}

	private void construct(CodeValue object, Map<String, CodeValue> known) {
		if (object instanceof Instance instance) {
			construct(find(instance.type(), new Member(instance.type(), "<init>", instance.constructor())),
					Stream.concat(Stream.of(object), instance.captured().stream()).toList(), known);
		}
		else if (object == Plain.THIS) {
			methods().filter(MethodCode::isConstructor).forEach((each) -> construct(each, List.of(object), known));
		}
	}

	private void construct(@Nullable MethodCode constructor, List<CodeValue> arguments, Map<String, CodeValue> known) {
		if (constructor == null) {
			return;
		}
		CodeValue object = arguments.get(0);
		CodeFlow flow = flow(constructor, arguments);
		flow.stores()
			.stream()
			.filter((store) -> store.object().equals(object) && keeps(store))
			.forEach((store) -> known.putIfAbsent(store.field().name(), store.value()));
		flow.invocations()
			.stream()
			.filter((call) -> call.isConstructor() && call.receiver().equals(object))
			.forEach((call) -> construct(resolve(call), call.arguments(), known));
	}

}
