package org.lockspring.annotation.internal.method;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Reports an expression that is taken literally, because it has no {@code #} or quote,
 * such as the call of a static method.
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

	private static final Pattern TYPE = Pattern.compile("(?<![\\w.])T\\((" + CLASS + ")\\)");

	void check(LockKeyExpression key) {
		String text = key.text();
		if (key.expression() != null && !text.contains("#{")) {
			return;
		}
		String corrected = PART.matcher(text)
			.replaceAll((part) -> Matcher
				.quoteReplacement(part.group().startsWith("#{") ? part.group() : "#{" + part.group() + "}"));
		if (!corrected.equals(text)) {
			String whole = withClassNames("#{" + text + "}", key);
			corrected = (key.expression() == null && isValid(whole, key)) ? whole : withClassNames(corrected, key);
			boolean unknown = TYPE.matcher(corrected)
				.results()
				.anyMatch((type) -> !isValid("#{" + type.group() + "}", key));
			this.reporter.refuse(Risk.CONSTANT_KEY, key.method() + " key",
					"the expression in \"%s\" is taken literally, so all calls share that part of the key"
						.formatted(text),
					"Write \"%s\"%s".formatted(corrected,
							unknown ? ", with the fully qualified name of the class" : ""));
		}
	}

	/** SpEL knows no imports, so look for a class beside the annotated one. */
	private String withClassNames(String text, LockKeyExpression key) {
		Class<?> annotated = key.declaring().getDeclaringClass();
		return TYPE.matcher(text)
			.replaceAll((type) -> Matcher.quoteReplacement(Stream
				.of(annotated.getName() + "$", annotated.getNestHost().getName() + "$",
						annotated.getPackageName() + ".")
				.map((prefix) -> prefix + type.group(1))
				.filter((name) -> ClassUtils.isPresent(name, annotated.getClassLoader()))
				.findFirst()
				.map((name) -> "T(" + name + ")")
				.orElse(type.group())));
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
