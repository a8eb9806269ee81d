package org.lockspring.versions;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.springframework.asm.AnnotationVisitor;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.FieldVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;

/**
 * Resolves the references of class files as the JVM does, but all at once and without
 * loading a class. Names are in the JVM's form, with slashes.
 */
final class Linkage {

	private static final int ASM = SpringAsmInfo.ASM_VERSION;

	private static final int CLASS_ENTRY = 7;

	private static final int STRING_ENTRY = 8;

	private final ClassLoader classPath;

	private final Predicate<String> unavailable;

	private final Map<String, Optional<Declaration>> declarations = new HashMap<>();

	/**
	 * @param unavailable classes that count as missing, although the class path has them
	 */
	Linkage(ClassLoader classPath, Predicate<String> unavailable) {
		this.classPath = classPath;
		this.unavailable = unavailable;
	}

	/** Return what a class refers to and cannot use. */
	Set<String> brokenReferences(String name) {
		References references = new References(name);
		ClassReader reader = read(name).orElseThrow();
		reader.accept(references, ClassReader.SKIP_DEBUG);
		checkInlinedTexts(reader, references);
		if (!Modifier.isAbstract(declaration(name).orElseThrow().access())) {
			hierarchy(name).flatMap((type) -> type.members().keySet().stream())
				.filter((member) -> !member.startsWith("<") && declared(name, member).allMatch(Modifier::isAbstract))
				.forEach((member) -> references.broken.add("does not implement " + member));
		}
		return references.broken;
	}

	/**
	 * The compiler copies a constant, and leaves only the name of its class in the pool.
	 * One of the texts of that class must still be the same.
	 */
	private void checkInlinedTexts(ClassReader reader, References references) {
		char[] buffer = new char[reader.getMaxStringLength()];
		StringBuilder texts = new StringBuilder();
		List<String> owners = new ArrayList<>();
		for (int i = 1; i < reader.getItemCount(); i++) {
			int offset = reader.getItem(i);
			int tag = (offset > 0) ? reader.readByte(offset - 1) : 0;
			if (tag == CLASS_ENTRY) {
				owners.add(reader.readUTF8(offset, buffer));
			}
			else if (tag == STRING_ENTRY) {
				texts.append(reader.readUTF8(offset, buffer)).append('\n');
			}
		}
		owners.removeAll(references.seen);
		for (String owner : owners) {
			List<String> constants = declaration(owner).map(Declaration::texts).orElse(List.of());
			if (!owner.startsWith("org/lockspring/") && !constants.isEmpty()
					&& constants.stream().noneMatch(texts.toString()::contains)) {
				references.broken.add("a constant of " + owner);
			}
		}
	}

	private Optional<ClassReader> read(String name) {
		try (InputStream file = this.classPath.getResourceAsStream(name + ".class")) {
			return (file != null) ? Optional.of(new ClassReader(file)) : Optional.empty();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private Optional<Declaration> declaration(String name) {
		return this.declarations.computeIfAbsent(name, (key) -> read(name).map(Declaration::of));
	}

	private Stream<Declaration> hierarchy(String name) {
		return declaration(name).stream()
			.flatMap((type) -> Stream.concat(Stream.of(type), type.supertypes().stream().flatMap(this::hierarchy)));
	}

	/** Return the access flags of each declaration of a member, nearest first. */
	private Stream<Integer> declared(String owner, String member) {
		return hierarchy(owner).limit(member.startsWith("<init>") ? 1 : Long.MAX_VALUE)
			.flatMap((type) -> Stream.ofNullable(type.members().get(member)));
	}

	/**
	 * A class, with the access flags for each name and descriptor, and its string
	 * constants.
	 */
	private record Declaration(int access, List<String> supertypes, Map<String, Integer> members, List<String> texts) {

		static Declaration of(ClassReader reader) {
			List<String> supertypes = new ArrayList<>(Stream.ofNullable(reader.getSuperName()).toList());
			supertypes.addAll(List.of(reader.getInterfaces()));
			Map<String, Integer> members = new HashMap<>();
			List<String> texts = new ArrayList<>();
			reader.accept(new ClassVisitor(ASM) {

				@Override
				public FieldVisitor visitField(int access, String name, String descriptor, String signature,
						Object value) {
					members.put(name + " " + descriptor, access);
					if (value instanceof String text) {
						texts.add(text);
					}
					return null;
				}

				@Override
				public MethodVisitor visitMethod(int access, String name, String descriptor, String signature,
						String[] exceptions) {
					members.put(name + " " + descriptor, access);
					return null;
				}

			}, ClassReader.SKIP_CODE);
			return new Declaration(reader.getAccess(), supertypes, members, texts);
		}

	}

	private final class References extends ClassVisitor {

		private final Set<String> broken = new TreeSet<>();

		private final Set<String> seen = new HashSet<>();

		private final String user;

		References(String user) {
			super(ASM);
			this.user = user;
		}

		private boolean type(Type type) {
			if (type.getSort() == Type.METHOD) {
				Stream.of(type.getArgumentTypes()).forEach(this::type);
				return type(type.getReturnType());
			}
			if (type.getSort() == Type.ARRAY) {
				return type(type.getElementType());
			}
			if (type.getSort() != Type.OBJECT) {
				return true;
			}
			String name = type.getInternalName();
			this.seen.add(name);
			boolean present = declaration(name).isPresent() && !Linkage.this.unavailable.test(name);
			if (!present) {
				this.broken.add(name);
			}
			return present;
		}

		private void member(String owner, String name, String descriptor, boolean isStatic) {
			type(Type.getType(descriptor));
			// Method handles accept any descriptor
			if (!type(Type.getObjectType(owner)) || owner.startsWith("[") || owner.startsWith("java/lang/invoke/")) {
				return;
			}

			if (declared(owner, name + " " + descriptor)
				.noneMatch((access) -> Modifier.isStatic(access) == isStatic && (Modifier.isPublic(access)
						|| isNeighbor(owner) || (Modifier.isProtected(access) && inherits(owner))))) {
				this.broken.add(owner + "." + name + " " + descriptor);
			}
		}

		private boolean inherits(String owner) {
			return hierarchy(this.user).anyMatch((type) -> type.supertypes().contains(owner));
		}

		private boolean isNeighbor(String owner) {
			return this.user.startsWith(owner.substring(0, owner.lastIndexOf('/') + 1));
		}

		private void method(String owner, String name, String descriptor, boolean isStatic, boolean isInterface) {
			member(owner, name, descriptor, isStatic);
			declaration(owner).filter((type) -> Modifier.isInterface(type.access()) != isInterface)
				.ifPresent((type) -> this.broken.add(owner + (isInterface ? " as an interface" : " as a class")));
		}

		private void constant(Object value) {
			if (value instanceof Type type) {
				type(type);
			}
			else if (value instanceof Handle handle && handle.getTag() <= Opcodes.H_PUTSTATIC) {
				member(handle.getOwner(), handle.getName(), handle.getDesc(), handle.getTag() % 2 == 0);
			}
			else if (value instanceof Handle handle) {
				method(handle.getOwner(), handle.getName(), handle.getDesc(), handle.getTag() == Opcodes.H_INVOKESTATIC,
						handle.isInterface());
			}
		}

		/** The JVM ignores an unknown annotation or attribute, without any error. */
		private AnnotationVisitor annotation(String descriptor, boolean visible) {
			Type annotation = Type.getType(descriptor);
			return (visible && type(annotation)) ? new Attributes(annotation.getInternalName()) : null;
		}

		@Override
		public void visit(int version, int access, String name, String signature, String parent, String[] interfaces) {
			Stream.concat(Stream.of(parent), Stream.of(interfaces)).map(Type::getObjectType).forEach(this::type);
		}

		@Override
		public AnnotationVisitor visitAnnotation(String descriptor, boolean visible) {
			return annotation(descriptor, visible);
		}

		@Override
		public FieldVisitor visitField(int access, String name, String descriptor, String signature, Object value) {
			type(Type.getType(descriptor));
			return new FieldVisitor(ASM) {

				@Override
				public AnnotationVisitor visitAnnotation(String descriptor, boolean visible) {
					return annotation(descriptor, visible);
				}

			};
		}

		@Override
		public MethodVisitor visitMethod(int access, String name, String descriptor, String signature,
				String[] exceptions) {
			type(Type.getType(descriptor));
			Stream.ofNullable(exceptions).flatMap(Stream::of).map(Type::getObjectType).forEach(this::type);
			return new Instructions();
		}

		@Override
		public void visitInnerClass(String name, String outer, String simpleName, int access) {
			this.seen.add(outer);
			this.seen.add(name);
		}

		private final class Attributes extends AnnotationVisitor {

			private final String annotation;

			Attributes(String annotation) {
				super(ASM);
				this.annotation = annotation;
			}

			private void attribute(String name) {
				Set<String> members = declaration(this.annotation).orElseThrow().members().keySet();
				if (name != null && members.stream().noneMatch((member) -> member.startsWith(name + " "))) {
					References.this.broken.add(this.annotation + "." + name);
				}
			}

			@Override
			public void visit(String name, Object value) {
				attribute(name);
				constant(value);
			}

			@Override
			public void visitEnum(String name, String descriptor, String value) {
				attribute(name);
				member(Type.getType(descriptor).getInternalName(), value, descriptor, true);
			}

			@Override
			public AnnotationVisitor visitAnnotation(String name, String descriptor) {
				attribute(name);
				return annotation(descriptor, true);
			}

			@Override
			public AnnotationVisitor visitArray(String name) {
				attribute(name);
				return this;
			}

		}

		private final class Instructions extends MethodVisitor {

			Instructions() {
				super(ASM);
			}

			@Override
			public AnnotationVisitor visitAnnotation(String descriptor, boolean visible) {
				return annotation(descriptor, visible);
			}

			@Override
			public AnnotationVisitor visitParameterAnnotation(int parameter, String descriptor, boolean visible) {
				return annotation(descriptor, visible);
			}

			@Override
			public void visitFrame(int kind, int locals, Object[] local, int operands, Object[] stack) {
				Stream.concat(Stream.of(local).limit(locals), Stream.of(stack).limit(operands))
					.filter(String.class::isInstance)
					.forEach((name) -> type(Type.getObjectType((String) name)));
			}

			@Override
			public void visitTypeInsn(int opcode, String type) {
				type(Type.getObjectType(type));
			}

			@Override
			public void visitTryCatchBlock(Label start, Label end, Label handler, String type) {
				Stream.ofNullable(type).map(Type::getObjectType).forEach(References.this::type);
			}

			@Override
			public void visitLdcInsn(Object value) {
				constant(value);
			}

			@Override
			public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
				member(owner, name, descriptor, opcode == Opcodes.GETSTATIC || opcode == Opcodes.PUTSTATIC);
			}

			@Override
			public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
				method(owner, name, descriptor, opcode == Opcodes.INVOKESTATIC, isInterface);
			}

			@Override
			public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
				type(Type.getType(descriptor));
				Stream.of(arguments).forEach(References.this::constant);
				if (bootstrap.getOwner().equals("java/lang/invoke/LambdaMetafactory")) {
					member(Type.getReturnType(descriptor).getInternalName(), name, arguments[0].toString(), false);
				}
			}

		}

	}

}
