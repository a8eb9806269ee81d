package org.lockspring.autoconfigure.internal.annotation;

import java.util.List;
import java.util.regex.Pattern;

import org.lockspring.LockMode;
import org.lockspring.LockRequest;

import org.springframework.asm.Handle;
import org.springframework.util.StringUtils;

/** The knowledge about a variable that a class file gives, without running it. */
sealed interface CodeValue {

	/** Return the text that the value contributes to a key. */
	default Text text() {
		return (this == Plain.THIS) ? Text.symbol("this") : Text.UNKNOWN;
	}

	/**
	 * Return whether code that receives the value can reach the bean without its proxy.
	 */
	default boolean reachesThis() {
		return this == Plain.THIS || this instanceof Closure;
	}

	enum Plain implements CodeValue {

		/** The object behind the proxy. */
		THIS,

		UNKNOWN

	}

	/**
	 * A value whose text consists of constants and symbols, such as that of a parameter.
	 * Equal texts mean equal values, unless they are {@linkplain #isKnown() unknown}.
	 */
	record Text(String chars) implements CodeValue {

		static final Text UNKNOWN = new Text("\0?");

		/** A recursive method could otherwise double a text at each level. */
		private static final int MAX_LENGTH = 2000;

		private static final Pattern GETTER = Pattern.compile("^(get|is)(?=\\p{Lu})");

		static Text symbol(String name) {
			return of("\0(" + name + "\0)");
		}

		static Text parameter(int index) {
			return symbol("#" + index);
		}

		private static Text of(String chars) {
			return (chars.length() > MAX_LENGTH || chars.contains(UNKNOWN.chars)) ? UNKNOWN : new Text(chars);
		}

		boolean isKnown() {
			return !equals(UNKNOWN);
		}

		Text plus(Text other) {
			return of(this.chars + other.chars);
		}

		/** Return a field, a property or the result of a method without arguments. */
		Text member(String name) {
			return name.equals("toString") ? this
					: symbol(this.chars + "." + StringUtils.uncapitalize(GETTER.matcher(name).replaceFirst("")));
		}

		/** Return any element of a collection or an array. */
		Text element() {
			return symbol(this.chars + "[]");
		}

		@Override
		public Text text() {
			return this;
		}

	}

	/** A request for an exclusive lock, which code passes to a template. */
	record Request(Text key, LockMode mode) implements CodeValue {

		/** Return the result of a method of {@link LockRequest}. */
		static CodeValue from(String method, List<CodeValue> arguments) {
			if (method.equals("of") && arguments.size() == 1) {
				return new Request(arguments.get(0).text(), LockMode.EFFICIENCY);
			}
			if (!method.matches("with(?!Key|Shared|Permits).*") || !(arguments.get(0) instanceof Request request)) {
				return Plain.UNKNOWN;
			}
			return !method.equals("withMode") ? request
					: new Request(request.key, arguments.get(1).equals(new Text(LockMode.CORRECTNESS.name()))
							? LockMode.CORRECTNESS : LockMode.EFFICIENCY);
		}

	}

	/** An object whose constructor has not run yet, by the index of its instruction. */
	record Allocated(int index) implements CodeValue {

	}

	/** An object that was given the bean, or another closure, when it was created. */
	sealed interface Closure extends CodeValue {

		List<CodeValue> captured();

		default int depth() {
			return 1 + captured().stream()
				.mapToInt((value) -> (value instanceof Closure inner) ? inner.depth() : 0)
				.max()
				.orElse(0);
		}

	}

	/**
	 * An object of a class, such as an inner one, with the arguments of its constructor.
	 */
	record Instance(String type, String constructor, List<CodeValue> captured) implements Closure {

	}

	/**
	 * A lambda or a method reference.
	 *
	 * @param name the method of its interface
	 * @param target the method that it calls
	 */
	record Lambda(String name, Handle target, List<CodeValue> captured, StackTraceElement place) implements Closure {

	}

}
