package org.lockspring.assumption.internal;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

/**
 * The usual size of a duration, which tells whether a valid text is in another unit than
 * its author meant. It is meant for the library's own checks, and not for applications.
 *
 * @since 0.1.0
 */
public enum DurationScale {

	/** A fraction of a second, for which plain milliseconds are natural. */
	MILLISECONDS(0, "ms"),

	/** A wait, which is often a fraction of a second, and never a month. */
	WAIT(100, "s"),

	/** A default for all locks, which is never a month. */
	SECONDS(1000, "s"),

	/** The lease of one method, which may be meant to last until its next run. */
	LEASE(1000, "s"),

	/** A retention. */
	DAYS(1000, "d"),

	/** A period of work that is done once, which needs whole seconds anyway. */
	PERIOD(0, "s");

	private static final Pattern NUMBER = Pattern.compile("\\+?(\\d{1,9})(M?)");

	/** The smallest number without a unit that is taken for milliseconds. */
	private final int plausible;

	private final String unit;

	DurationScale(int plausible, String unit) {
		this.plausible = plausible;
		this.unit = unit;
	}

	/**
	 * Report a duration that is probably in the wrong unit.
	 * @param subject the attribute or the property
	 * @param text its value, with its placeholders resolved
	 * @param reporter receives the report
	 */
	public void check(String subject, String text, Reporter reporter) {
		Matcher matcher = NUMBER.matcher(text);
		if (!matcher.matches() || this == MILLISECONDS) {
			return;
		}
		int number = Integer.parseInt(matcher.group(1));
		if (matcher.group(2).isEmpty()) {
			// Milliseconds are large and round. 3600 and 86400 are an hour and a day
			boolean hours = number % 1800 == 0 && number % 1000 != 0;
			if (number > 0 && (number < this.plausible || hours)) {
				reporter.refuse(Risk.DURATION_UNIT, subject,
						"\"%s\" has no unit, so it means %s milliseconds".formatted(text, number),
						"Write \"%s%s\", or \"%1$sms\" if milliseconds are intended".formatted(number,
								hours ? "s" : this.unit));
			}
		}
		else if (this != WAIT && this != SECONDS && number >= 1 && number <= 12) {
			reporter.refuse(Risk.DURATION_UNIT, subject, "the M of \"%s\" means minutes, not months".formatted(text),
					"Write %s for months, or \"%sm\" if minutes are intended".formatted(
							(this == PERIOD) ? "a cron expression such as \"@monthly\"" : "\"" + 30 * number + "d\"",
							number));
		}
	}

}
