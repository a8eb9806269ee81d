package org.lockspring.autoconfigure.internal.annotation;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;

/**
 * The calls on {@code this} in one class file, including those in lambdas, and method
 * references. Methods are named as in the class file: {@code ship(J)V}.
 * <p>
 * The calls of a method count only if the method uses no other object of this class: no
 * parameter, field, or result has its type. The receiver is certainly {@code this} then.
 * A static method can receive {@code this} as its first argument, as the lambdas of
 * Kotlin do.
 */
public final class SelfCalls extends ClassVisitor {

	private static final Log logger = LogFactory.getLog(SelfCalls.class);

	private final Class<?> type;

	private final Set<String> overridden;

	private final Set<String> privateMethods = new HashSet<>();

	private final Set<String> staticMethods = new HashSet<>();

	private final List<Call> calls = new ArrayList<>();

	private @Nullable String sourceFile;

	private SelfCalls(Class<?> type, Set<String> overridden) {
		super(SpringAsmInfo.ASM_VERSION);
		this.type = type;
		this.overridden = overridden;
	}

	/**
	 * Read a class file. If there is none, or if it cannot be read, there are no calls.
	 * @param overridden the methods of subclasses, which this method adds to. The methods
	 * that they override do not run
	 */
	static SelfCalls in(Class<?> type, Set<String> overridden) {
		SelfCalls found = new SelfCalls(type, overridden);
		try (InputStream file = type.getResourceAsStream(ClassUtils.getClassFileName(type))) {
			if (file != null) {
				new ClassReader(file).accept(found, ClassReader.SKIP_FRAMES);
			}
		}
		catch (IOException | RuntimeException ex) {
			logger.debug("The calls of " + type.getName() + " cannot be checked", ex);
		}
		return found;
	}

	/**
	 * Return the calls of methods that run on {@code this}. The compiler copies the code
	 * of {@code finally}.
	 */
	List<Call> all() {
		return this.calls.stream()
			.flatMap(this::fromSource)
			.distinct()
			.filter((call) -> receivesThis(call.caller, new HashSet<>()))
			.toList();
	}

	/**
	 * Return a call as the source contains it. With default arguments, Kotlin calls a
	 * generated method, which calls the method itself.
	 */
	private Stream<Call> fromSource(Call call) {
		return !call.caller.contains("$default(") ? Stream.of(call)
				: callsOf(call.caller).stream().map((outer) -> new Call(outer.caller, call.callee, outer.place));
	}

	private boolean receivesThis(String method, Set<String> seen) {
		return !this.staticMethods.contains(method)
				|| (seen.add(method) && callsOf(method).stream().anyMatch((call) -> receivesThis(call.caller, seen)));
	}

	List<Call> callsOf(String method) {
		return this.calls.stream().filter((call) -> call.callee.equals(method)).toList();
	}

	boolean isPrivate(String method) {
		return this.privateMethods.contains(method);
	}

	@Override
	public void visitSource(@Nullable String source, @Nullable String debug) {
		this.sourceFile = source;
	}

	@Override
	public @Nullable MethodVisitor visitMethod(int access, String name, String descriptor, @Nullable String signature,
			String @Nullable [] exceptions) {
		String method = name + descriptor;
		if ((access & Opcodes.ACC_PRIVATE) != 0) {
			this.privateMethods.add(method);
		}
		else if (!this.overridden.add(method)) {
			return null;
		}
		boolean isStatic = (access & Opcodes.ACC_STATIC) != 0;
		if (isStatic) {
			this.staticMethods.add(method);
		}
		return ((access & Opcodes.ACC_BRIDGE) != 0) ? null : new Instructions(name, descriptor, isStatic);
	}

	/**
	 * A call on {@code this}.
	 *
	 * @param caller the method that contains the call
	 * @param callee the called method
	 * @param place the line of the call, as in a stack trace
	 */
	record Call(String caller, String callee, StackTraceElement place) {

	}

	private final class Instructions extends MethodVisitor {

		private final String owner = Type.getInternalName(SelfCalls.this.type);

		private final String descriptorOfThis = Type.getDescriptor(SelfCalls.this.type);

		private final String name;

		private final String method;

		private final List<Call> found = new ArrayList<>();

		private boolean usesOtherObjects;

		private int line = -1;

		Instructions(String name, String descriptor, boolean isStatic) {
			super(SpringAsmInfo.ASM_VERSION);
			this.name = name;
			this.method = name + descriptor;
			int others = (isStatic && takesThis(descriptor)) ? 1 + this.descriptorOfThis.length() : 0;
			uses(descriptor.substring(others, descriptor.indexOf(')')));
		}

		private boolean takesThis(String descriptor) {
			return descriptor.startsWith("(" + this.descriptorOfThis);
		}

		private void uses(String descriptor) {
			this.usesOtherObjects |= descriptor.contains(this.descriptorOfThis);
		}

		@Override
		public void visitLineNumber(int line, Label start) {
			this.line = line;
		}

		@Override
		public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
			uses(descriptor);
		}

		@Override
		public void visitTypeInsn(int opcode, String type) {
			this.usesOtherObjects |= type.equals(this.owner);
		}

		@Override
		public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
			uses(descriptor.substring(descriptor.indexOf(')')));
			if (owner.equals(this.owner) && (opcode != Opcodes.INVOKESTATIC || takesThis(descriptor))) {
				call(name + descriptor);
			}
		}

		/** A lambda and a method reference take {@code this} when they are created. */
		@Override
		public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
			for (Object argument : arguments) {
				if (takesThis(descriptor) && argument instanceof Handle referenced
						&& referenced.getOwner().equals(this.owner)) {
					call(referenced.getName() + referenced.getDesc());
				}
			}
		}

		private void call(String callee) {
			this.found.add(new Call(this.method, callee, new StackTraceElement(SelfCalls.this.type.getName(), this.name,
					SelfCalls.this.sourceFile, this.line)));
		}

		@Override
		public void visitEnd() {
			if (!this.usesOtherObjects) {
				SelfCalls.this.calls.addAll(this.found);
			}
		}

	}

}
