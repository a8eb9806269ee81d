package org.lockspring.annotation.internal.method;

import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.expression.TypedValue;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.Elvis;
import org.springframework.expression.spel.ast.Literal;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.SpelNodeImpl;
import org.springframework.expression.spel.ast.StringLiteral;
import org.springframework.expression.spel.ast.Ternary;

/**
 * Refuses calls in which a part of a key with {@code once} is empty. They all share one
 * key, so the first one would count for the others.
 *
 * @param subject the method and its attribute
 * @param reporter receives the reports, which never contain a value
 */
record EmptyParts(String subject, Reporter reporter) {

	/**
	 * Return a node with the same value and text that reports an empty value.
	 * @param nullable whether null becomes the text "null", and is not refused
	 */
	SpelNodeImpl watch(SpelNodeImpl part, boolean nullable) {
		// The operands of + are watched themselves
		if (part instanceof Literal || part instanceof OpPlus || mayBeEmpty(part)) {
			return part;
		}
		String text = part.toStringAST();
		String problem = "%s is %s in a call, so with 'once' the first such call would count for all of them"
			.formatted(text, nullable ? "null or blank" : "blank");
		String remedy = "Reject the value before the call. If it may be empty, write (%s ?: '')".formatted(text);
		return new SpelNodeImpl(part.getStartPosition(), part.getEndPosition(), part) {

			@Override
			public TypedValue getValueInternal(ExpressionState state) {
				TypedValue typed = part.getValueInternal(state);
				Object value = typed.getValue();
				if ((value == null) ? nullable : (value instanceof CharSequence chars && chars.toString().isBlank())) {
					reporter().refuse(Risk.BLANK_KEY_PART, subject(), problem, remedy);
				}
				return typed;
			}

			@Override
			public String toStringAST() {
				return text;
			}

		};
	}

	/** Return whether the author has written an empty text as one of the results. */
	private static boolean mayBeEmpty(SpelNode node) {
		if (node instanceof Elvis || node instanceof Ternary) {
			int last = node.getChildCount() - 1;
			return mayBeEmpty(node.getChild(last)) || mayBeEmpty(node.getChild(last - 1));
		}
		return node instanceof StringLiteral literal && String.valueOf(literal.getLiteralValue().getValue()).isBlank();
	}

}
