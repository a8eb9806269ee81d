package org.lockspring.annotation.internal.method;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;

/**
 * Reports an expression that is taken literally, because it has no {@code #} or quote,
 * such as the call of a static method. Programs have run with such keys, so the mistake
 * is only suspected.
 */
record LiteralCallCheck(ConfigurableBeanFactory beans, Reporter reporter) {

	private static final String CLASS = "[\\p{L}_][\\p{L}\\w.$]*";

	private static final String ARGUMENTS = "\\((?:[^()]|\\([^()]*\\))*\\)";

	private static final String MEMBER = "\\??\\.[\\p{L}\\w]+(?:" + ARGUMENTS + ")?";

	/** The operands that need no {@code #}, and that nobody would choose as a name. */
	private static final Pattern OPERAND = Pattern.compile("(?<![\\w.])(?:T\\(" + CLASS + "\\)(?=\\.)|new " + CLASS
			+ ARGUMENTS + "|args\\[\\d+]|target(?=\\.\\w+\\())(?:" + MEMBER + ")*");

	/** Matches the expressions of a template too, so that their content is skipped. */
	private static final Pattern PART = Pattern.compile("#\\{(?:[^{}]|\\{[^{}]*})*+}|" + OPERAND.pattern());

	void check(LockKeyExpression key) {
		String text = key.text();
		if (key.expression() != null && !text.contains("#{")) {
			return;
		}
		String corrected = PART.matcher(text)
			.replaceAll((part) -> Matcher
				.quoteReplacement(part.group().startsWith("#{") ? part.group() : "#{" + part.group() + "}"));
		if (!corrected.equals(text)) {
			String whole = "#{" + text + "}";
			this.reporter.warn(Risk.CONSTANT_KEY, key.method() + " key",
					"the expression in \"%s\" is taken literally, so all calls share that part of the key"
						.formatted(text),
					"Write \"%s\"".formatted((key.expression() == null && isValid(whole, key)) ? whole : corrected));
		}
	}

	private boolean isValid(String text, LockKeyExpression key) {
		try {
			return LockKeyExpression.parseValue(text, key.method(), key.declaring(), this.beans).expression() != null;
		}
		catch (InvalidLockDefinitionException ex) {
			return false;
		}
	}

}
