package org.lockspring.autoconfigure.internal.annotation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.internal.annotation.ClassCode.Handler;
import org.lockspring.autoconfigure.internal.annotation.ClassCode.Instruction;
import org.lockspring.autoconfigure.internal.annotation.ClassCode.Member;
import org.lockspring.autoconfigure.internal.annotation.ClassCode.MethodCode;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Allocated;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Closure;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Instance;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Lambda;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Plain;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Request;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Text;

import org.springframework.asm.ConstantDynamic;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;

/**
 * Follows the values through the instructions of one method. A value is known only if it
 * is the same on every path.
 */
final class CodeFlow {

	private static final Log logger = LogFactory.getLog(CodeFlow.class);

	/** Recursion could nest closures without end. */
	private static final int MAX_DEPTH = 6;

	/** Boxing, null checks and views, whose result stands for their first argument. */
	private static final Pattern TRANSPARENT = Pattern
		.compile(String.join("|", "java/lang/\\w+\\.(valueOf|toString|(int|long|short|byte|char|boolean)Value)",
				"java/util/Objects\\.(requireNonNull|toString)", "java/(util|lang)/\\w+\\.(iterator|stream)",
				"kotlin/jvm/internal/Intrinsics\\.check\\w+", "kotlin/coroutines/jvm/internal/Boxing\\.\\w+"));

	private static final Set<String> ELEMENT = Set.of("java/util/Iterator.next", "java/util/List.get");

	private final MethodCode method;

	private final BiFunction<CodeValue, String, CodeValue> fields;

	private final Map<Integer, CodeFrame> frames = new HashMap<>();

	private final BitSet pending = new BitSet();

	// By instruction, so that its last visit, which has seen all paths, replaces others

	private final Map<Integer, Invocation> invocations = new TreeMap<>();

	private final Map<Integer, Store> stores = new TreeMap<>();

	private final Map<Integer, CodeValue> created = new TreeMap<>();

	private final Map<Integer, CodeValue> released = new TreeMap<>();

	/**
	 * Follow one call of a method.
	 * @param arguments the receiver, unless the method is static, and the arguments
	 * @param fields returns a field of an object
	 */
	CodeFlow(MethodCode method, List<CodeValue> arguments, BiFunction<CodeValue, String, CodeValue> fields) {
		this.method = method;
		this.fields = fields;
		try {
			if (!method.instructions.isEmpty()) {
				reach(0, firstFrame(arguments.iterator()));
			}
			for (int index = this.pending.nextSetBit(0); index >= 0; index = this.pending.nextSetBit(0)) {
				this.pending.clear(index);
				visit(index, Objects.requireNonNull(this.frames.get(index)).copy());
			}
		}
		catch (RuntimeException ex) {
			Stream.of(this.invocations, this.stores, this.created, this.released).forEach(Map::clear);
			logger.debug("The calls of " + method.place(-1) + " cannot be checked", ex);
		}
		this.frames.clear();
	}

	List<Invocation> invocations() {
		return List.copyOf(this.invocations.values());
	}

	List<Store> stores() {
		return List.copyOf(this.stores.values());
	}

	/** Return the values that are returned or put into arrays, and untraceable ones. */
	List<CodeValue> released() {
		Set<CodeValue> used = new HashSet<>();
		for (Invocation call : this.invocations.values()) {
			call.arguments().stream().skip(call.isConstructor() ? 1 : 0).forEach(used::add);
		}
		this.stores.values().forEach((store) -> used.add(store.value()));
		for (CodeValue value : this.created.values()) {
			used.addAll((value instanceof Closure closure) ? closure.captured() : List.of());
		}
		return Stream
			.concat(this.released.values().stream(),
					this.created.values().stream().filter((value) -> !used.contains(value)))
			.toList();
	}

	private CodeFrame firstFrame(Iterator<CodeValue> arguments) {
		CodeFrame frame = new CodeFrame(this.method.locals);
		int slot = 0;
		if (!this.method.hasAny(Opcodes.ACC_STATIC)) {
			frame.set(slot++, arguments.next());
		}
		for (Type type : Type.getArgumentTypes(this.method.member.descriptor())) {
			frame.set(slot, arguments.hasNext() ? arguments.next() : Plain.UNKNOWN);
			slot += type.getSize();
		}
		return frame;
	}

	private void reach(int index, CodeFrame frame) {
		CodeFrame known = this.frames.putIfAbsent(index, frame.copy());
		if (known == null || known.merge(frame)) {
			this.pending.set(index);
		}
	}

	private int indexOf(Object label) {
		return Objects.requireNonNull(this.method.labels.get((Label) label));
	}

	private void visit(int index, CodeFrame frame) {
		for (Handler handler : this.method.handlers) {
			if (index >= indexOf(handler.start()) && index < indexOf(handler.end())) {
				reach(indexOf(handler.target()), frame.caught());
			}
		}
		Instruction instruction = this.method.instructions.get(index);
		int opcode = instruction.opcode();
		List<Object> operands = instruction.operands();
		if (opcode == Opcodes.ARETURN) {
			this.released.put(index, frame.pop(1));
		}
		else if (!operands.isEmpty() && operands.get(0) instanceof Label) {
			jump(index, opcode, operands, frame);
		}
		else if (opcode != Opcodes.ATHROW && (opcode < Opcodes.IRETURN || opcode > Opcodes.RETURN)) {
			run(index, instruction, frame);
			reach(index + 1, frame);
		}
	}

	private void jump(int index, int opcode, List<Object> targets, CodeFrame frame) {
		boolean compares = opcode >= Opcodes.IF_ICMPEQ && opcode <= Opcodes.IF_ACMPNE;
		CodeValue tested = frame.pop((opcode == Opcodes.GOTO) ? 0 : compares ? 2 : 1);
		// A constant mask tells a method of Kotlin which default arguments apply
		boolean decided = opcode == Opcodes.IFEQ && isInteger(tested);
		boolean zero = tested.equals(new Text("0"));
		if (!decided || zero) {
			targets.stream().limit(resumes(index) ? 1 : targets.size()).forEach((each) -> reach(indexOf(each), frame));
		}
		if (opcode != Opcodes.GOTO && opcode != Opcodes.TABLESWITCH && !(decided && zero)) {
			reach(index + 1, frame);
		}
	}

	/**
	 * Return whether a jump selects where a coroutine resumes. Its first target leads
	 * through all of the code, and the others only restore the variables.
	 */
	private boolean resumes(int index) {
		return index > 0
				&& this.method.instructions.get(index - 1)
					.operands()
					.stream()
					.anyMatch((operand) -> operand instanceof Member field && field.signature().equals("labelI"))
				&& (this.method.member.name().equals("invokeSuspend")
						|| this.method.member.descriptor().contains("Lkotlin/coroutines/Continuation;)"));
	}

	private static boolean isInteger(CodeValue value) {
		return value instanceof Text text && text.chars().matches("-?\\d{1,10}");
	}

	private void run(int index, Instruction instruction, CodeFrame frame) {
		int opcode = instruction.opcode();
		Object operand = instruction.operands().isEmpty() ? "" : instruction.operands().get(0);
		switch (opcode) {
			case Opcodes.ILOAD, Opcodes.FLOAD, Opcodes.ALOAD -> frame.push(frame.get((int) operand), 1);
			case Opcodes.LLOAD, Opcodes.DLOAD -> frame.push(frame.get((int) operand), 2);
			case Opcodes.ISTORE, Opcodes.FSTORE, Opcodes.ASTORE -> frame.set((int) operand, frame.pop(1));
			case Opcodes.LSTORE, Opcodes.DSTORE -> frame.set((int) operand, frame.pop(2));
			case Opcodes.IINC -> frame.set((int) operand, Plain.UNKNOWN);
			case Opcodes.LDC -> frame.push((operand instanceof Number || operand instanceof String)
					? new Text(operand.toString()) : Plain.UNKNOWN, sizeOf(operand));
			case Opcodes.IAND -> frame.push(and(frame.pop(1), frame.pop(1)), 1);
			case Opcodes.NEW -> frame.push(new Allocated(index), 1);
			case Opcodes.MULTIANEWARRAY -> frame.compute((int) operand, 1);
			case Opcodes.AASTORE -> {
				this.released.put(index, frame.pop(1));
				frame.pop(2);
			}
			case Opcodes.GETSTATIC, Opcodes.PUTSTATIC, Opcodes.GETFIELD, Opcodes.PUTFIELD ->
				access(index, opcode, (Member) operand, frame);
			case Opcodes.INVOKEVIRTUAL, Opcodes.INVOKESPECIAL, Opcodes.INVOKESTATIC, Opcodes.INVOKEINTERFACE ->
				invoke(index, instruction, (Member) operand, frame);
			case Opcodes.INVOKEDYNAMIC -> link(index, instruction, (Member) operand, frame);
			default -> frame.run(opcode);
		}
	}

	private static int sizeOf(Object constant) {
		return (constant instanceof ConstantDynamic dynamic) ? dynamic.getSize()
				: (constant instanceof Long || constant instanceof Double) ? 2 : 1;
	}

	private static CodeValue and(CodeValue left, CodeValue right) {
		return (isInteger(left) && isInteger(right))
				? new Text(Long.toString(Long.parseLong(left.text().chars()) & Long.parseLong(right.text().chars())))
				: Plain.UNKNOWN;
	}

	private void access(int index, int opcode, Member field, CodeFrame frame) {
		int size = Type.getType(field.descriptor()).getSize();
		switch (opcode) {
			case Opcodes.GETSTATIC -> frame.push(
					field.owner().equals(Type.getInternalName(LockMode.class)) ? new Text(field.name()) : Plain.UNKNOWN,
					size);
			case Opcodes.PUTSTATIC -> this.released.put(index, frame.pop(size));
			case Opcodes.GETFIELD -> frame.push(this.fields.apply(frame.pop(1), field.name()), size);
			default -> {
				CodeValue value = frame.pop(size);
				this.stores.put(index, new Store(frame.pop(1), field, value));
			}
		}
	}

	private void invoke(int index, Instruction instruction, Member callee, CodeFrame frame) {
		boolean isStatic = instruction.opcode() == Opcodes.INVOKESTATIC;
		List<CodeValue> arguments = frame.popArguments(callee.descriptor(), !isStatic);
		CodeValue first = arguments.isEmpty() ? Plain.UNKNOWN : arguments.get(0);
		int size = Type.getReturnType(callee.descriptor()).getSize();
		String name = callee.owner() + "." + callee.name();
		if (TRANSPARENT.matcher(name).matches() && (isStatic || !first.reachesThis())) {
			frame.push(first, size);
			return;
		}
		if (callee.owner().equals(Type.getInternalName(LockRequest.class))) {
			frame.push(Request.from(callee.name(), arguments), size);
			return;
		}
		if (first instanceof Allocated) {
			arguments.set(0, create(index, new Instance(callee.owner(), callee.descriptor(),
					List.copyOf(arguments.subList(1, arguments.size())))));
			frame.replace(first, arguments.get(0));
		}
		this.invocations.put(index,
				new Invocation(instruction.opcode(), callee, arguments, this.method.place(instruction.line())));
		frame.push(
				ELEMENT.contains(name) ? first.text().element()
						: (!isStatic && arguments.size() == 1) ? first.text().member(callee.name()) : Plain.UNKNOWN,
				size);
	}

	/** Run a dynamic call, which creates a lambda or joins texts. */
	private void link(int index, Instruction instruction, Member site, CodeFrame frame) {
		List<CodeValue> arguments = frame.popArguments(site.descriptor(), false);
		List<?> constants = (List<?>) instruction.operands().get(1);
		CodeValue result = Plain.UNKNOWN;
		if (site.owner().equals("java/lang/invoke/LambdaMetafactory")) {
			result = create(index, new Lambda(site.name(), (Handle) constants.get(1), arguments,
					this.method.place(instruction.line())));
		}
		else if (site.name().equals("makeConcatWithConstants") && constants.size() == 1) {
			String[] literals = constants.get(0).toString().split("\1", -1);
			Text text = new Text(literals[0]);
			for (int i = 0; i < arguments.size(); i++) {
				text = text.plus(arguments.get(i).text()).plus(new Text(literals[i + 1]));
			}
			result = text;
		}
		frame.push(result, Type.getReturnType(site.descriptor()).getSize());
	}

	private CodeValue create(int index, Closure closure) {
		boolean relevant = closure.captured().stream().anyMatch(CodeValue::reachesThis) && closure.depth() <= MAX_DEPTH;
		CodeValue value = relevant ? closure : Plain.UNKNOWN;
		this.created.put(index, value);
		return value;
	}

	/**
	 * A call of a method.
	 *
	 * @param arguments the receiver, unless the method is static, and the arguments
	 */
	record Invocation(int opcode, Member callee, List<CodeValue> arguments, StackTraceElement place) {

		/** Return the call that a lambda makes. */
		static Invocation of(Lambda lambda, List<CodeValue> arguments) {
			Handle target = lambda.target();
			int opcode = switch (target.getTag()) {
				case Opcodes.H_INVOKEVIRTUAL, Opcodes.H_INVOKEINTERFACE -> Opcodes.INVOKEVIRTUAL;
				case Opcodes.H_INVOKESTATIC -> Opcodes.INVOKESTATIC;
				default -> Opcodes.INVOKESPECIAL;
			};
			List<CodeValue> all = new ArrayList<>(lambda.captured());
			all.addAll(arguments);
			if (target.getTag() == Opcodes.H_NEWINVOKESPECIAL) {
				all.add(0, Plain.UNKNOWN);
			}
			return new Invocation(opcode, new Member(target.getOwner(), target.getName(), target.getDesc()), all,
					lambda.place());
		}

		CodeValue receiver() {
			return (this.opcode == Opcodes.INVOKESTATIC) ? Plain.UNKNOWN : this.arguments.get(0);
		}

		boolean isConstructor() {
			return this.callee.name().equals("<init>");
		}

		Invocation at(StackTraceElement place) {
			return new Invocation(this.opcode, this.callee, this.arguments, place);
		}

	}

	/** An assignment to a field. */
	record Store(CodeValue object, Member field, CodeValue value) {

	}

}
