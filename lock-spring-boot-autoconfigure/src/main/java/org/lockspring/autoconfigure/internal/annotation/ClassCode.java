package org.lockspring.autoconfigure.internal.annotation;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.FieldVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.core.io.ClassPathResource;

/**
 * The instructions of a class file. Classes and methods are named as they are there:
 * {@code com/example/Orders} and {@code ship(J)V}.
 */
final class ClassCode {

	private static final Log logger = LogFactory.getLog(ClassCode.class);

	final String name;

	final Map<String, MethodCode> methods = new LinkedHashMap<>();

	final Set<String> finalFields = new HashSet<>();

	/** The methods of this class that its own code calls. */
	final Set<String> called = new HashSet<>();

	@Nullable String superclass;

	private @Nullable String sourceFile;

	/** Read a class. One of the JDK, or without a readable file, has no methods. */
	ClassCode(String name, @Nullable ClassLoader loader) {
		this.name = name;
		if (name.startsWith("java/")) {
			return;
		}
		try (InputStream file = new ClassPathResource(name + ".class", loader).getInputStream()) {
			new ClassReader(file).accept(new Members(), ClassReader.SKIP_FRAMES);
		}
		catch (IOException | RuntimeException ex) {
			this.methods.clear();
			logger.debug("The calls of " + name + " cannot be checked: " + ex);
		}
	}

	/**
	 * One instruction.
	 *
	 * @param operands those of the visitor's method. A field or a method is a
	 * {@link Member}, and a jump has all of its targets, the default one last
	 */
	record Instruction(int opcode, int line, List<Object> operands) {

	}

	record Member(String owner, String name, String descriptor) {

		String signature() {
			return this.name + this.descriptor;
		}

	}

	record Handler(Label start, Label end, Label target) {

	}

	/** A method. Each exists once, so its identity is its equality. */
	final class MethodCode {

		final Member member;

		final List<Instruction> instructions = new ArrayList<>();

		final Map<Label, Integer> labels = new HashMap<>();

		final List<Handler> handlers = new ArrayList<>();

		final Set<String> annotations = new HashSet<>();

		private final int access;

		int locals;

		private MethodCode(int access, Member member) {
			this.access = access;
			this.member = member;
		}

		boolean hasAny(int modifiers) {
			return (this.access & modifiers) != 0;
		}

		boolean isConstructor() {
			return this.member.name().equals("<init>");
		}

		/** Return a line as a stack trace shows it. */
		StackTraceElement place(int line) {
			return new StackTraceElement(this.member.owner().replace('/', '.'), this.member.name(),
					ClassCode.this.sourceFile, line);
		}

	}

	private final class Members extends ClassVisitor {

		Members() {
			super(SpringAsmInfo.ASM_VERSION);
		}

		@Override
		public void visit(int version, int access, String name, @Nullable String signature, @Nullable String superName,
				String @Nullable [] interfaces) {
			ClassCode.this.superclass = superName;
		}

		@Override
		public void visitSource(@Nullable String source, @Nullable String debug) {
			ClassCode.this.sourceFile = source;
		}

		@Override
		public @Nullable FieldVisitor visitField(int access, String name, String descriptor, @Nullable String signature,
				@Nullable Object value) {
			if ((access & Opcodes.ACC_FINAL) != 0) {
				ClassCode.this.finalFields.add(name);
			}
			return null;
		}

		@Override
		public MethodVisitor visitMethod(int access, String name, String descriptor, @Nullable String signature,
				String @Nullable [] exceptions) {
			MethodCode method = new MethodCode(access, new Member(ClassCode.this.name, name, descriptor));
			ClassCode.this.methods.put(name + descriptor, method);
			return new Instructions(method);
		}

	}

	private final class Instructions extends MethodVisitor {

		private final MethodCode method;

		private int line = -1;

		Instructions(MethodCode method) {
			super(SpringAsmInfo.ASM_VERSION);
			this.method = method;
		}

		private void add(int opcode, Object... operands) {
			this.method.instructions.add(new Instruction(opcode, this.line, List.of(operands)));
		}

		@Override
		public @Nullable AnnotationVisitor visitAnnotation(String descriptor, boolean visible) {
			this.method.annotations.add(descriptor);
			return null;
		}

		@Override
		public void visitLineNumber(int line, Label start) {
			this.line = line;
		}

		@Override
		public void visitLabel(Label label) {
			this.method.labels.put(label, this.method.instructions.size());
		}

		@Override
		public void visitTryCatchBlock(Label start, Label end, Label handler, @Nullable String type) {
			this.method.handlers.add(new Handler(start, end, handler));
		}

		@Override
		public void visitMaxs(int maxStack, int maxLocals) {
			this.method.locals = maxLocals;
		}

		@Override
		public void visitInsn(int opcode) {
			if (opcode >= Opcodes.ICONST_M1 && opcode <= Opcodes.ICONST_5) {
				visitLdcInsn(opcode - Opcodes.ICONST_0);
			}
			else if (opcode == Opcodes.LCONST_0 || opcode == Opcodes.LCONST_1) {
				visitLdcInsn((long) opcode - Opcodes.LCONST_0);
			}
			else {
				add(opcode);
			}
		}

		@Override
		public void visitIntInsn(int opcode, int operand) {
			add((opcode == Opcodes.NEWARRAY) ? opcode : Opcodes.LDC, operand);
		}

		@Override
		public void visitLdcInsn(Object value) {
			add(Opcodes.LDC, value);
		}

		@Override
		public void visitVarInsn(int opcode, int variable) {
			add(opcode, variable);
		}

		@Override
		public void visitIincInsn(int variable, int increment) {
			add(Opcodes.IINC, variable);
		}

		@Override
		public void visitTypeInsn(int opcode, String type) {
			add(opcode);
		}

		@Override
		public void visitMultiANewArrayInsn(String descriptor, int dimensions) {
			add(Opcodes.MULTIANEWARRAY, dimensions);
		}

		@Override
		public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
			add(opcode, new Member(owner, name, descriptor));
		}

		@Override
		public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
			if (owner.equals(ClassCode.this.name)) {
				ClassCode.this.called.add(name + descriptor);
			}
			add(opcode, new Member(owner, name, descriptor));
		}

		@Override
		public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
			add(Opcodes.INVOKEDYNAMIC, new Member(bootstrap.getOwner(), name, descriptor), List.of(arguments));
		}

		@Override
		public void visitJumpInsn(int opcode, Label label) {
			add(opcode, label);
		}

		@Override
		public void visitTableSwitchInsn(int min, int max, Label otherwise, Label... labels) {
			add(Opcodes.TABLESWITCH, Stream.concat(Stream.of(labels), Stream.of(otherwise)).toArray());
		}

		@Override
		public void visitLookupSwitchInsn(Label otherwise, int[] keys, Label[] labels) {
			visitTableSwitchInsn(0, 0, otherwise, labels);
		}

	}

}
