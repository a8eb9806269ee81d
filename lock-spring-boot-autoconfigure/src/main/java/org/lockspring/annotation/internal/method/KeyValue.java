package org.lockspring.annotation.internal.method;

import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;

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
 */
public record KeyValue(@Nullable Object value) {

	/** Evaluate an expression for one call. */
	public static KeyValue of(LockKeyExpression key, LockKeyExpression.Root call) {
		return (key.expression() != null) ? of(key.expression(), key.state(call)) : new KeyValue(key.text());
	}

	private static KeyValue of(SpelNode node, ExpressionState state) {
		boolean plus = node instanceof OpPlus && node.getChildCount() == 2;
		if (plus && node.getChild(0) instanceof StringLiteral start && "".equals(start.getLiteralValue().getValue())) {
			// A template starts with an empty text, which is no empty part
			KeyValue rest = of(node.getChild(1), state);
			return new KeyValue(Collections.singletonList(rest.value()));
		}
		if (plus || node instanceof InlineList) {
			List<KeyValue> parts = IntStream.range(0, node.getChildCount())
				.mapToObj((index) -> of(node.getChild(index), state))
				.toList();
			if (!plus || !parts.stream().allMatch((part) -> part.value() instanceof Number)) {
				return new KeyValue(parts.stream().map(KeyValue::value).toList());
			}
		}
		Object value = node.getValue(state);
		return new KeyValue(value);
	}

}
