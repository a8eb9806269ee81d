package org.lockspring.internal.aop.key;

import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockKeyException;

import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.InlineList;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.StringLiteral;

/**
 * The value of an expression, with the parts that a list or a concatenation has: joined,
 * (1, 23) and (12, 3) would be equal.
 *
 * @param value a list for several parts
 * @param joined the value as a lock key has it; {@code null} if a part cannot be joined
 */
public record KeyValue(@Nullable Object value, @Nullable Object joined) {

	/** Evaluate an expression for one call. */
	public static KeyValue of(LockKeyExpression key, LockKeyExpression.Root call) {
		return (key.expression() != null) ? of(key.expression(), key.state(call))
				: new KeyValue(key.text(), key.text());
	}

	private static KeyValue of(SpelNode node, ExpressionState state) {
		boolean plus = node instanceof OpPlus && node.getChildCount() == 2;
		if (plus && node.getChild(0) instanceof StringLiteral start && "".equals(start.getLiteralValue().getValue())) {
			// A template starts with an empty text, which is no empty part
			KeyValue rest = of(node.getChild(1), state);
			return new KeyValue(Collections.singletonList(rest.value()), join(List.of(rest)));
		}
		if (plus || node instanceof InlineList) {
			List<KeyValue> parts = IntStream.range(0, node.getChildCount())
				.mapToObj((index) -> of(node.getChild(index), state))
				.toList();
			if (!plus || !parts.stream().allMatch((part) -> part.value() instanceof Number)) {
				return new KeyValue(parts.stream().map(KeyValue::value).toList(),
						plus ? join(parts) : parts.stream().map(KeyValue::joined).toList());
			}
		}
		Object value = node.getValue(state);
		return new KeyValue(value, value);
	}

	private static @Nullable String join(List<KeyValue> parts) {
		try {
			return parts.stream()
				.map((part) -> LockKeyExpression.text(part.joined(), "it"))
				.collect(Collectors.joining());
		}
		catch (LockKeyException ex) {
			return null;
		}
	}

	/** Return the lock keys that the value stands for; {@code null} if it has none. */
	public @Nullable List<String> texts() {
		try {
			return LockKeyExpression.keys(this.joined);
		}
		catch (LockKeyException ex) {
			return null;
		}
	}

}
