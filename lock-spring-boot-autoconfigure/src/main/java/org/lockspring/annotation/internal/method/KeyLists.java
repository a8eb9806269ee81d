package org.lockspring.annotation.internal.method;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockKeyException;

import org.springframework.expression.spel.SpelEvaluationException;
import org.springframework.expression.spel.SpelMessage;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.lang.Contract;
import org.springframework.util.ObjectUtils;

/** Flattens the collections and arrays in a key, and says how to write one. */
final class KeyLists {

	static final String ENCODE_BYTES = "Encode the bytes as text, as in T(java.util.HexFormat).of().formatHex(#id)";

	private KeyLists() {
	}

	/** A {@code byte[]} is one id: unrelated ids would share the locks of their bytes. */
	@Contract("null -> false")
	static boolean isList(@Nullable Object value) {
		return value instanceof Collection<?> || (ObjectUtils.isArray(value) && !(value instanceof byte[]));
	}

	/**
	 * Return the single values of a list, at any depth.
	 * @param source the expression that has produced the list
	 * @throws LockKeyException if there is none, or one is null
	 */
	static List<Object> elements(Object list, Supplier<String> source) {
		List<Object> elements = new ArrayList<>();
		collect(list, elements, Collections.newSetFromMap(new IdentityHashMap<>(4)));
		if (elements.isEmpty()) {
			throw new LockKeyException(
					("it has no elements. If an empty list is valid, add a key that is always there, "
							+ "as in \"{%s, 'user:' + #userId}\", with an id among the method's arguments in place of #userId. "
							+ "Otherwise, reject it before the call")
						.formatted(source.get()));
		}
		return elements;
	}

	private static void collect(@Nullable Object value, List<Object> elements, Set<Object> visited) {
		if (value == null) {
			throw new LockKeyException("one of its elements is null. Pass a value, or use an empty list for a key or a "
					+ "list that is missing, as in (#id ?: {})");
		}
		if (!isList(value)) {
			elements.add(value);
		}
		// A list may contain itself
		else if (visited.add(value)) {
			Collection<?> parts = (value instanceof Collection<?> collection) ? collection
					: Arrays.asList(ObjectUtils.toObjectArray(value));
			parts.forEach((part) -> collect(part, elements, visited));
		}
	}

	/** Return the remedy for a concatenation that has a list as one of its operands. */
	static String projection(SpelNode concatenation, SpelNode list) {
		// A template begins with an empty text, which another text makes needless
		String each = withElement(concatenation, list).replaceFirst("^'' \\+ (?=')", "");
		return "For one lock per element, use a projection: \"%s.![%s]\"".formatted(list.toStringAST(), each);
	}

	private static String withElement(SpelNode node, SpelNode list) {
		if (node.equals(list)) {
			return "#this";
		}
		if (!(node instanceof OpPlus) || node.getChildCount() != 2) {
			return node.toStringAST();
		}
		String right = withElement(node.getChild(1), list);
		return withElement(node.getChild(0), list) + " + "
				+ ((node.getChild(1) instanceof OpPlus) ? "(" + right + ")" : right);
	}

	/** Return a further sentence for a failed evaluation, or an empty text. */
	static String hint(RuntimeException failure) {
		return (failure instanceof SpelEvaluationException spel && spel
			.getMessageCode() == SpelMessage.PROJECTION_NOT_SUPPORTED_ON_TYPE)
					? ". A projection needs a collection or an array. If that may be null, write (#ids ?: {}).![...]"
					: "";
	}

}
