package org.lockspring.assumption.internal;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

/**
 * Refuses valid durations whose unit is in doubt. The subject is an attribute or a
 * property, and the text its value with the placeholders resolved.
 */
public final class DurationUnits {

	private static final Pattern NUMBER = Pattern.compile("\\s*\\+?0*([1-9]\\d*)\\s*");

	private static final Pattern CAPITAL_M = Pattern.compile("\\s*\\+?0*([1-9]\\d{0,8})M\\s*");

	private DurationUnits() {
	}

	/** Check a duration that is usually a matter of seconds. */
	public static void check(String subject, String text, Reporter reporter) {
		requireUnit(subject, text, "s\" for seconds", reporter);
	}

	/** Check a period or a retention, for which months are plausible. */
	public static void checkLong(String subject, String text, Reporter reporter) {
		requireUnit(subject, text, "d\" for days", reporter);
		Matcher months = CAPITAL_M.matcher(text);
		if (months.matches()) {
			long number = Long.parseLong(months.group(1));
			reporter.refuse(Risk.DURATION_UNIT, subject, "the M of \"%s\" means minutes, not months".formatted(text),
					"Write %s for months, or \"%dm\" for minutes".formatted(subject.endsWith(" once")
							? "a cron expression such as \"@monthly\"" : "\"" + 30 * number + "d\"", number));
		}
	}

	private static void requireUnit(String subject, String text, String usual, Reporter reporter) {
		Matcher number = NUMBER.matcher(text);
		if (number.matches()) {
			reporter.refuse(Risk.DURATION_UNIT, subject,
					"\"%s\" has no unit, so it means %s milliseconds".formatted(text, number.group(1)),
					"Write \"%1$s%2$s, or \"%1$sms\" for milliseconds".formatted(number.group(1), usual));
		}
	}

}
