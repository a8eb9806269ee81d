package org.lockspring.annotation.internal.method;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;

/**
 * Inspects the single <code>${...}</code> placeholders of an attribute.
 *
 * @param beanFactory resolves them
 */
record Placeholders(ConfigurableBeanFactory beanFactory) {

	private static final Pattern EMPTY_DEFAULT = Pattern.compile(":\\s*}+$");

	private static final Pattern NEAR_PLACEHOLDER = Pattern
		.compile("(?:\\$\\(?|#?\\{)([A-Za-z_][\\w.-]*(?::\\w*)?)[)}]?");

	/**
	 * Return a sentence about a duration that resembles a placeholder, or an empty text.
	 */
	static String hint(String duration) {
		Matcher matcher = NEAR_PLACEHOLDER.matcher(duration);
		return matcher.matches() ? ". For a property, write \"${%s}\"".formatted(matcher.group(1))
				: duration.contains("#") ? ". A duration cannot be an expression" : "";
	}

	/** Return the outermost placeholders of a text, with their delimiters. */
	static List<String> in(String text) {
		List<String> found = new ArrayList<>();
		int start = text.indexOf("${");
		int depth = 0;
		for (int i = start + 1; start >= 0 && i < text.length(); i++) {
			if (text.charAt(i) == '{') {
				depth++;
			}
			else if (text.charAt(i) == '}' && depth > 0 && --depth == 0) {
				found.add(text.substring(start, i + 1));
				start = text.indexOf("${", i);
				i = start;
			}
		}
		return found;
	}

	/** Return the value of a placeholder; {@code null} if it cannot be resolved. */
	@Nullable String value(String placeholder) {
		try {
			String value = this.beanFactory.resolveEmbeddedValue(placeholder);
			return (value == null) ? "" : value.contains("${") ? null : value;
		}
		catch (IllegalArgumentException ex) {
			return null;
		}
	}

	/**
	 * Report each placeholder that is empty, unless its default says that it may be.
	 * @param error whether work would be lost or repeated without the value
	 * @param consequence a clause that says what happens without the value
	 */
	void checkNotEmpty(String subject, String text, boolean error, String consequence, Reporter reporter) {
		for (String placeholder : in(text)) {
			String value = value(placeholder);
			if (value != null && value.isBlank() && !EMPTY_DEFAULT.matcher(placeholder).find()) {
				reporter.report(new Report(Risk.EMPTY_PLACEHOLDER, error, subject,
						"%s is empty, so %s".formatted(placeholder, consequence),
						"Give the property a value. If it may be empty, write %s:}"
							.formatted(placeholder.replaceFirst("(?s)(:.*|})$", ""))));
			}
		}
	}

}
