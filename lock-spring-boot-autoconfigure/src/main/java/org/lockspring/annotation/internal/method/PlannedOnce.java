package org.lockspring.annotation.internal.method;

import java.lang.reflect.Method;
import java.time.ZoneId;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.once.internal.OnceJob;
import org.lockspring.once.internal.RunPeriods;

import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.StringUtils;

/**
 * The attribute {@code once} of a method.
 *
 * @param text the attribute, with its placeholders resolved
 * @param job how the work is done once; {@code null} if the method is disabled
 */
public record PlannedOnce(String text, @Nullable OnceJob job) {

	private static final Pattern VARIABLE = Pattern.compile("\\{[^}]*}+");

	/**
	 * Parse the attribute.
	 * @param placeholders resolves the placeholders of the time zone
	 * @return {@code null} if the work is done whenever the lock is free
	 * @throws InvalidLockDefinitionException if the attribute cannot work
	 */
	static @Nullable PlannedOnce of(String attribute, DistributedLock annotation, LockKeyExpression key, Method method,
			UnaryOperator<String> placeholders) {
		String text = attribute.strip();
		String subject = key.method() + " once";
		if (annotation.fromNextTick() && (annotation.once().isBlank() || text.equals(RunPeriods.FOREVER))) {
			throw new InvalidLockDefinitionException(key.method() + " fromNextTick", "the job has no schedule",
					"Set 'once' to a cron expression or a duration, or remove fromNextTick");
		}
		if (text.isEmpty()) {
			return null;
		}
		if (annotation.mode() != LockMode.CORRECTNESS) {
			throw new InvalidLockDefinitionException(subject,
					"only CORRECTNESS mode can ensure that the work is committed once",
					"Add mode = LockMode.CORRECTNESS");
		}
		if (text.equals(Scheduled.CRON_DISABLED)) {
			return new PlannedOnce(text, null);
		}
		return new PlannedOnce(text,
				new OnceJob(name(key.unquoted(), method), periods(text, zone(method, placeholders), subject),
						annotation.repeatFailed(), annotation.fromNextTick()));
	}

	/**
	 * Return a name that is equal for methods whose keys can be equal. The name of a
	 * parameter matters only if nothing else tells two keys apart.
	 */
	private static String name(LockKeyExpression key, Method method) {
		if (key.expression() == null) {
			return key.text();
		}
		String name = VARIABLE.matcher(key.name()).replaceAll((variable) -> {
			String path = variable.group().replaceFirst("^\\{(root\\.)?", "");
			String part = path.matches("method(Name|\\.name)}") ? method.getName()
					: path.matches("method[.}].*") ? "{}" + key.method()
							: path.matches("target(Class)?[.}].*") ? "{}" + key.method().replaceFirst("#.*", "") : "{}";
			return Matcher.quoteReplacement(part);
		});
		return name.equals("{}") ? name + key.name() : name;
	}

	/** Return the zone that the scheduler uses too. */
	private static ZoneId zone(Method method, UnaryOperator<String> placeholders) {
		return MergedAnnotations.from(method)
			.stream(Scheduled.class)
			.map((scheduled) -> placeholders.apply(scheduled.getString("zone")))
			.filter(StringUtils::hasText)
			.findFirst()
			.map((name) -> StringUtils.parseTimeZoneString(name).toZoneId())
			.orElseGet(ZoneId::systemDefault);
	}

	private static RunPeriods periods(String text, ZoneId zone, String subject) {
		try {
			return RunPeriods.parse(text, zone);
		}
		catch (IllegalArgumentException | ArithmeticException ex) {
			throw new InvalidLockDefinitionException(subject,
					"\"%s\" cannot be used: %s".formatted(text, ex.getMessage()),
					"Write \"forever\", a duration in whole seconds such as \"1d\", a cron expression such as "
							+ "\"0 0 6 * * *\", or \"-\" to disable the method",
					ex);
		}
	}

}
