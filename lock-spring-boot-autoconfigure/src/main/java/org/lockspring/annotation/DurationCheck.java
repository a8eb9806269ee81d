package org.lockspring.annotation;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.lockspring.assumption.LockMistakes;

/**
 * Reports durations that are valid, but probably in another unit than their author meant.
 */
final class DurationCheck {

	private static final Pattern NUMBER = Pattern.compile("\\+?(\\d{1,9})(M?)");

	private static final Pattern NEAR_PLACEHOLDER = Pattern
		.compile("(?:\\$\\(?|#?\\{)([A-Za-z_][\\w.-]*(?::\\w*)?)[)}]?");

	private DurationCheck() {
	}

	/**
	 * Check a duration.
	 * @param text a valid duration, with its placeholders resolved
	 * @param waiting whether it is a wait time, which is often a fraction of a second,
	 * and never a month
	 */
	static void check(String subject, String text, boolean waiting, LockMistakes mistakes) {
		Matcher matcher = NUMBER.matcher(text);
		if (!matcher.matches()) {
			return;
		}
		int number = Integer.parseInt(matcher.group(1));
		if (matcher.group(2).isEmpty()) {
			if (looksLikeSeconds(number, waiting)) {
				mistakes.report(subject, "\"%s\" has no unit, so it means %s milliseconds".formatted(text, number),
						"Write \"%ss\" for seconds, or \"%sms\" if milliseconds are intended".formatted(number,
								number));
			}
		}
		else if (!waiting && number >= 1 && number <= 12) {
			mistakes.report(subject, "the M of \"%s\" means minutes, not months".formatted(text),
					"Write \"%sd\" for months, or \"%sm\" if minutes are intended".formatted(30 * number, number));
		}
	}

	/** Milliseconds are large and round. 3600 and 86400 are an hour and a day. */
	private static boolean looksLikeSeconds(int number, boolean waiting) {
		return number > 0 && (number < (waiting ? 100 : 1000) || (number % 1800 == 0 && number % 1000 != 0));
	}

	/** Return a sentence about a text that resembles a placeholder, or an empty text. */
	static String hint(String text) {
		Matcher matcher = NEAR_PLACEHOLDER.matcher(text);
		return matcher.matches() ? ". For a property, write \"${%s}\"".formatted(matcher.group(1))
				: text.contains("#") ? ". A duration cannot be an expression" : "";
	}

}
