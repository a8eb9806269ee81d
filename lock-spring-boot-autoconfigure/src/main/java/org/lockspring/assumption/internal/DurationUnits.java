package org.lockspring.assumption.internal;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.lockspring.internal.report.Report;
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
		find(subject, text).ifPresent(reporter::report);
	}

	public static Optional<Report> find(String subject, String text) {
		return withoutUnit(subject, text, "s\" for seconds");
	}

	/** Return the mistake of a period or a retention, for which months are plausible. */
	public static Optional<Report> findLong(String subject, String text) {
		Matcher months = CAPITAL_M.matcher(text);
		if (!months.matches()) {
			return withoutUnit(subject, text, "d\" for days");
		}
		long number = Long.parseLong(months.group(1));
		return Optional.of(new Report(Risk.DURATION_UNIT, true, subject,
				"the M of \"%s\" means minutes, not months".formatted(text),
				"Write %s for months, or \"%dm\" for minutes".formatted(subject.endsWith(" once")
						? "a cron expression such as \"@monthly\"" : "\"" + 30 * number + "d\"", number)));
	}

	private static Optional<Report> withoutUnit(String subject, String text, String usual) {
		return Optional.of(NUMBER.matcher(text))
			.filter(Matcher::matches)
			.map((number) -> new Report(Risk.DURATION_UNIT, true, subject,
					"\"%s\" has no unit, so it means %s milliseconds".formatted(text, number.group(1)),
					"Write \"%1$sms\" for milliseconds, or \"%1$s%2$s".formatted(number.group(1), usual)));
	}

}
