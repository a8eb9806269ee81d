package org.lockspring.autoconfigure.internal.annotation;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

import org.lockspring.autoconfigure.internal.annotation.CodeValue.Plain;

import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;

/**
 * The local variables of a method, followed by its operand stack. A long or a double
 * occupies two slots, and the first one has its value.
 */
final class CodeFrame {

	/** The slots that each instruction from I2L to DCMPG pops, and pushes. */
	private static final String CONVERSIONS = "12 11 12 21 21 22 11 12 12 21 22 21 11 11 11 41 21 21 41 41";

	private final List<CodeValue> slots;

	private final int locals;

	CodeFrame(int locals) {
		this(Collections.nCopies(locals, Plain.UNKNOWN), locals);
	}

	private CodeFrame(List<CodeValue> slots, int locals) {
		this.slots = new ArrayList<>(slots);
		this.locals = locals;
	}

	CodeFrame copy() {
		return new CodeFrame(this.slots, this.locals);
	}

	/** Return the frame of an exception handler. */
	CodeFrame caught() {
		CodeFrame frame = new CodeFrame(this.slots.subList(0, this.locals), this.locals);
		frame.push(Plain.UNKNOWN, 1);
		return frame;
	}

	/** Forget what differs on another path, and return whether there was any. */
	boolean merge(CodeFrame other) {
		boolean changed = false;
		for (int i = 0; i < this.slots.size(); i++) {
			if (get(i) != Plain.UNKNOWN && !get(i).equals(other.get(i))) {
				set(i, Plain.UNKNOWN);
				changed = true;
			}
		}
		return changed;
	}

	CodeValue get(int variable) {
		return this.slots.get(variable);
	}

	void set(int variable, CodeValue value) {
		this.slots.set(variable, value);
	}

	void replace(CodeValue old, CodeValue value) {
		Collections.replaceAll(this.slots, old, value);
	}

	void push(CodeValue value, int size) {
		for (int i = 0; i < size; i++) {
			this.slots.add((i == 0) ? value : Plain.UNKNOWN);
		}
	}

	/** Remove slots, and return the lowest one. */
	CodeValue pop(int size) {
		CodeValue value = Plain.UNKNOWN;
		for (int i = 0; i < size; i++) {
			value = this.slots.remove(this.slots.size() - 1);
		}
		return value;
	}

	/** Remove the arguments of a call, and return them with the receiver first. */
	List<CodeValue> popArguments(String descriptor, boolean receiver) {
		List<CodeValue> arguments = new ArrayList<>();
		Type[] types = Type.getArgumentTypes(descriptor);
		for (int i = types.length - 1; i >= 0; i--) {
			arguments.add(0, pop(types[i].getSize()));
		}
		if (receiver) {
			arguments.add(0, pop(1));
		}
		return arguments;
	}

	/** Run an instruction whose effect depends on no operand. */
	void run(int opcode) {
		// Among the arithmetic instructions, those of longs and doubles are the odd ones
		int size = 1 + opcode % 2;
		if (opcode >= Opcodes.DUP && opcode <= Opcodes.DUP2_X2) {
			int count = 1 + (opcode - Opcodes.DUP) / 3;
			int top = this.slots.size() - count;
			this.slots.addAll(top - (opcode - Opcodes.DUP) % 3, List.copyOf(this.slots.subList(top, top + count)));
		}
		else if (opcode >= Opcodes.IADD && opcode <= Opcodes.LXOR) {
			boolean negation = opcode >= Opcodes.INEG && opcode <= Opcodes.DNEG;
			boolean shift = opcode >= Opcodes.ISHL && opcode <= Opcodes.LUSHR;
			compute(size + (negation ? 0 : shift ? 1 : size), size);
		}
		else if (opcode >= Opcodes.I2L && opcode <= Opcodes.DCMPG) {
			int at = 3 * (opcode - Opcodes.I2L);
			CodeValue value = pop(CONVERSIONS.charAt(at) - '0');
			push((opcode == Opcodes.I2L) ? value : Plain.UNKNOWN, CONVERSIONS.charAt(at + 1) - '0');
		}
		else if (opcode >= Opcodes.IALOAD && opcode <= Opcodes.SALOAD) {
			push(pop(2).text().element(), (opcode == Opcodes.LALOAD || opcode == Opcodes.DALOAD) ? 2 : 1);
		}
		else if (opcode >= Opcodes.IASTORE && opcode <= Opcodes.SASTORE) {
			pop((opcode == Opcodes.LASTORE || opcode == Opcodes.DASTORE) ? 4 : 3);
		}
		else {
			switch (opcode) {
				case Opcodes.ACONST_NULL, Opcodes.FCONST_0, Opcodes.FCONST_1, Opcodes.FCONST_2 -> compute(0, 1);
				case Opcodes.DCONST_0, Opcodes.DCONST_1 -> compute(0, 2);
				case Opcodes.POP, Opcodes.MONITORENTER, Opcodes.MONITOREXIT -> pop(1);
				case Opcodes.POP2 -> pop(2);
				case Opcodes.SWAP -> Collections.swap(this.slots, this.slots.size() - 1, this.slots.size() - 2);
				case Opcodes.ARRAYLENGTH, Opcodes.INSTANCEOF, Opcodes.NEWARRAY, Opcodes.ANEWARRAY -> compute(1, 1);
				case Opcodes.NOP, Opcodes.CHECKCAST -> compute(0, 0);
				default -> throw new IllegalStateException("Unexpected instruction " + opcode);
			}
		}
	}

	void compute(int popped, int pushed) {
		pop(popped);
		push(Plain.UNKNOWN, pushed);
	}

}
