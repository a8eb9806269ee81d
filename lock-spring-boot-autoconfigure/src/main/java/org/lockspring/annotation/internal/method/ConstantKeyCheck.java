package org.lockspring.annotation.internal.method;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.expression.Expression;
import org.springframework.expression.ParserContext;
import org.springframework.expression.common.CompositeStringExpression;
import org.springframework.expression.common.LiteralExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;

/**
 * Reports text in a key that is taken literally, although it looks like a reference to a
 * parameter or a property. Text in quotes is intended, unless it has a
 * {@code #parameter}.
 *
 * @param subject the method and its attribute
 * @param method the method whose parameters the key can use
 * @param names the names of those parameters; none for the name of an election
 * @param once whether the key has {@code once}, so that a constant skips all later calls
 * @param placeholders finds properties
 * @param reporter receives the reports
 */
record ConstantKeyCheck(String subject, Method method, List<String> names, boolean once, Placeholders placeholders,
		Reporter reporter) {

	private static final String PATH = "([\\p{L}_][\\p{L}\\w]*(?:\\.[\\p{L}\\w]+(?:\\(\\))?)*)";

	/** How other languages and libraries insert a variable. */
	private static final Pattern MARKED = Pattern.compile(String
		.join("|", "\\{\\{ *P *}}", "\\{ *[#$]?P *}", "\\$\\(P\\)", "(?<!\\w)\\$P", "#P", "<P>", "\\[P]", "%P%")
		.replace("P", PATH));

	private static final Pattern POSITIONAL = Pattern.compile("\\{(\\d{0,2})}|%[sd](?![A-Za-z0-9])");

	private static final Pattern SEGMENT = Pattern.compile("(?:^|(?<=[:/ ]))(?: *\\+ *)?" + PATH + "(?=$|[:/ ])");

	private static final Pattern ID = Pattern.compile("(?:.*[._])?(?:id|uuid)|.*(?:Id|ID|Uuid)(?:\\(\\))?");

	private static final Pattern PROPERTY = Pattern
		.compile("(?<!\\w)\\$\\(?([A-Za-z_][\\w.-]*)\\)?|\\{([A-Za-z_][\\w.-]*)(:[^{}]*)?}");

	/** A call is no address, although both have an {@code @} and a dot. */
	private static final Pattern BEAN = Pattern.compile("(?<![\\w{])\\{?(@(\\w+)\\.\\w+\\(\\))}?");

	private static final Pattern QUOTED = Pattern.compile("'(?:[^']|'')*+'|\"(?:[^\"]|\"\")*+\"");

	private static final Pattern VARIABLE = Pattern.compile("#" + PATH);

	static List<String> names(Method method) {
		String[] names = new DefaultParameterNameDiscoverer().getParameterNames(method);
		return (names != null) ? Arrays.stream(names).map(String::valueOf).toList() : List.of();
	}

	/**
	 * Check the placeholders of a key before they are resolved.
	 * @throws InvalidLockDefinitionException if one names a parameter and no property
	 */
	void checkPlaceholders(String declared) {
		for (String placeholder : Placeholders.in(declared)) {
			String path = placeholder.substring(2, placeholder.length() - 1);
			if (!isReference(path)) {
				continue;
			}
			String problem = placeholder + " is a property, and not the parameter";
			boolean quoted = declared.contains("'");
			String remedy = quoted ? "Write #" + path + " outside of the quotes"
					: "Write \"%s\"".formatted(declared.replace(placeholder, "#{#" + path + "}"));
			if (this.placeholders.value(placeholder) == null) {
				throw new InvalidLockDefinitionException(this.subject, problem + ", and it cannot be resolved",
						remedy + ", or set the property");
			}
			if (!quoted) {
				this.reporter.refuse(Risk.CONSTANT_KEY, this.subject,
						problem + ", so all calls share that part of the key",
						remedy + ". If the property is intended, write \"%s\""
							.formatted(declared.replace(placeholder, "#{'" + placeholder + "'}")));
			}
		}
	}

	/**
	 * Check a valid key.
	 * @param annotatedType the type that has the annotation; {@code null} for a method
	 */
	void check(LockKeyExpression key, @Nullable Class<?> annotatedType) {
		String text = key.text();
		if (key.expression() == null) {
			String corrected = withMarked(text, "");
			corrected = corrected.equals(text) ? withBare(text, annotatedType) : corrected;
			report(text, corrected, ". If the constant is intended, write \"'%s'\"".formatted(text));
			return;
		}
		String used = QUOTED.matcher(key.syntax().toStringAST()).replaceAll("");
		if (!text.contains("#{")) {
			report(text, withQuoted(text, used), "");
			return;
		}
		Expression template = new SpelExpressionParser().parseExpression(text, ParserContext.TEMPLATE_EXPRESSION);
		String corrected = text;
		for (Expression part : (template instanceof CompositeStringExpression composite) ? composite.getExpressions()
				: new Expression[] { template }) {
			String source = part.getExpressionString();
			corrected = corrected.replace(source,
					(part instanceof LiteralExpression) ? withMarked(source, used) : withQuoted(source, used));
		}
		// Quotes do not make a #parameter intended
		report(text, corrected,
				VARIABLE.matcher(text).results().count() == VARIABLE.matcher(corrected).results().count() ? ""
						: ". If the literal text is intended, quote it: #{'text'}");
	}

	private void report(String text, String corrected, String intention) {
		if (!corrected.equals(text)) {
			String consequence = VARIABLE.matcher(corrected).find() ? "so calls with different arguments share one key"
					: corrected.contains("#{@") ? "and no bean is called" : "and no property is inserted";
			this.reporter.refuse(Risk.CONSTANT_KEY, this.subject,
					"the text of \"%s\" is taken literally, %s".formatted(text, consequence),
					"Write \"%s\"%s".formatted(corrected, intention));
		}
	}

	/**
	 * Return an expression whose quotes end before each parameter.
	 * @param used the expressions of the key; a parameter in them is not forgotten
	 */
	private String withQuoted(String expression, String used) {
		return replace(QUOTED, expression, (literal) -> {
			String quote = literal.group().substring(0, 1);
			String joined = replace(VARIABLE, literal.group(), (match) -> {
				String path = forgotten(match.group(1), used);
				return (path != null) ? quote + " + #" + path + " + " + quote : null;
			});
			if (joined.equals(literal.group())) {
				return null;
			}
			String trimmed = joined.replaceFirst(" \\+ " + quote + quote + "$", "");
			return expression.startsWith(".", literal.end()) ? "(" + trimmed + ")" : trimmed;
		});
	}

	/** Return a path as {@link #parameter} does, unless the key uses it already. */
	private @Nullable String forgotten(String written, String used) {
		String path = parameter(written);
		return (path == null || Pattern.compile("#(?:" + Pattern.quote(path) + "|" + Pattern.quote(written) + ")\\b")
			.matcher(used)
			.find()) ? null : path;
	}

	/**
	 * Return a literal text with proper references in place of those that have other
	 * delimiters.
	 * @param used the expressions of the key; a parameter in them is not forgotten
	 */
	private String withMarked(String text, String used) {
		String beans = replace(BEAN, text, (match) -> this.placeholders.beanFactory().containsBean(match.group(2))
				? "#{" + match.group(1) + "}" : null);
		String marked = replace(MARKED, beans, (match) -> {
			String path = forgotten(firstGroup(match), used);
			return (path != null) ? "#{#" + path + "}" : null;
		});
		int[] next = { 0 };
		String numbered = replace(POSITIONAL, marked, (match) -> {
			String digits = match.group(1);
			int index = (digits == null || digits.isEmpty()) ? next[0]++ : Integer.parseInt(digits);
			return (index < this.names.size()) ? "#{#" + this.names.get(index) + "}" : null;
		});
		return replace(PROPERTY, numbered, (match) -> {
			String name = firstGroup(match);
			return (match.group(1) != null || isProperty(name))
					? "${" + name + Objects.toString(match.group(3), "") + "}" : null;
		});
	}

	/** A word in braces may be a hash tag of Redis, and {user} resolves to $USER. */
	private boolean isProperty(String name) {
		String upper = name.toUpperCase(Locale.ROOT);
		return name.contains(".") || (this.placeholders.value("${" + name + "}") != null
				&& (name.equals(upper) || System.getenv(upper) == null));
	}

	/**
	 * Return a text with references in place of names without delimiters. A word often
	 * merely equals a parameter, as in {@code inventory}, so it counts only if it is an
	 * id, a property of the parameter, or the end of a key with {@code once}.
	 */
	private String withBare(String text, @Nullable Class<?> annotatedType) {
		return replace(SEGMENT, text, (match) -> {
			String path = match.group(1);
			boolean meant = isReference(path)
					&& ((this.once && match.end() == text.length()) || path.contains(".") || ID.matcher(path).matches())
					&& (annotatedType == null || isParameterOfAll(head(path), annotatedType));
			return meant ? "#{#" + path + "}" : null;
		});
	}

	private static boolean isParameterOfAll(String name, Class<?> type) {
		return Arrays.stream(type.getMethods())
			.filter((each) -> each.getDeclaringClass() != Object.class && !each.isBridge()
					&& !Modifier.isStatic(each.getModifiers()))
			.filter((each) -> LockDeclarations.find(each, type)
				.stream()
				.anyMatch((declaration) -> declaration.getSource() instanceof Class))
			.allMatch((each) -> names(each).contains(name));
	}

	/** Return whether a path is a parameter, or an id or a member of one. */
	private boolean isReference(String path) {
		int index = this.names.indexOf(head(path));
		if (index < 0 || !path.contains(".")) {
			return index >= 0;
		}
		String member = head(path.substring(path.indexOf('.') + 1));
		return member.endsWith("()") || ID.matcher(member).matches()
				|| LockKeyCheck.hasProperty(this.method.getParameterTypes()[index], member);
	}

	/**
	 * Return the path with the name of the parameter that it begins with, also by its
	 * position or by a name such as that of {@code @PathVariable}; else {@code null}.
	 */
	private @Nullable String parameter(String path) {
		String head = head(path);
		if (this.names.contains(head)) {
			return path;
		}
		for (int i = 0; i < this.names.size(); i++) {
			if (head.equals("p" + i) || head.equals("a" + i)
					|| MergedAnnotations.from(this.method.getParameters()[i])
						.stream()
						.anyMatch((annotation) -> annotation.getValue("value").filter(head::equals).isPresent())) {
				return this.names.get(i) + path.substring(head.length());
			}
		}
		return null;
	}

	private static String head(String path) {
		int dot = path.indexOf('.');
		return (dot < 0) ? path : path.substring(0, dot);
	}

	private static String firstGroup(MatchResult match) {
		int group = 1;
		while (match.group(group) == null) {
			group++;
		}
		return match.group(group);
	}

	/** Replace the matches that have a correction. */
	private static String replace(Pattern pattern, String text, Function<MatchResult, @Nullable String> correction) {
		return pattern.matcher(text).replaceAll((match) -> {
			String corrected = correction.apply(match);
			return Matcher.quoteReplacement((corrected != null) ? corrected : match.group());
		});
	}

}
