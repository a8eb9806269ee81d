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
 * Evaluates an expression without joining the parts of a list or a concatenation: joined,
 * (1, 23) and (12, 3) would be equal.
 */
public final class KeyValue {

	private KeyValue() {
	}

	/** Return the value for one call, which is a list if it has several parts. */
	public static @Nullable Object of(LockKeyExpression key, LockKeyExpression.Root call) {
		return (key.expression() != null) ? of(key.expression(), key.state(call)) : key.text();
	}

	private static @Nullable Object of(SpelNode node, ExpressionState state) {
		boolean plus = node instanceof OpPlus && node.getChildCount() == 2;
		if (plus && node.getChild(0) instanceof StringLiteral start && "".equals(start.getLiteralValue().getValue())) {
			// A template starts with an empty text, which is no empty part
			return Collections.singletonList(of(node.getChild(1), state));
		}
		if (plus || node instanceof InlineList) {
			List<?> parts = IntStream.range(0, node.getChildCount())
				.mapToObj((index) -> of(node.getChild(index), state))
				.toList();
			if (!plus || !parts.stream().allMatch(Number.class::isInstance)) {
				return parts;
			}
		}
		return node.getValue(state);
	}

}
