package org.lockspring.internal.report;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockRequest;

import org.springframework.util.StringUtils;

/**
 * What a check has found. The risk, the subject and the problem identify it, so they
 * contain no argument of a call.
 *
 * @param error {@code false} for a warning: no result is wrong, or the library cannot
 * know
 * @param subject such as a method and its attribute, a transaction, or a property
 * @param problem what is wrong and its consequence, a clause without a period
 * @param remedy one or more sentences without the last period
 * @param names each declares the subject as intended, and the message shows the first
 * @param occasion empty, or a sentence with what varies. The endpoint leaves it out,
 * because it may contain a key
 */
public record Report(Risk risk, boolean error, String subject, String problem, String remedy, List<String> names,
		String occasion) {

	private static final Pattern END_OF_NAME = Pattern.compile("[(,]");

	/**
	 * Create a report that is named after its subject; a template's is {@code unnamed}.
	 */
	public Report(Risk risk, boolean error, String subject, String problem, String remedy) {
		this(risk, error, subject, problem, remedy,
				subject.equals("LockTemplate") ? List.of("unnamed", subject) : namesOf(subject.split(" ", 2)[0]), "");
	}

	/**
	 * Return the names that exist, or else {@code unnamed}. Parameter lists are left out,
	 * because their commas would split a property.
	 */
	public static List<String> namesOf(@Nullable String... candidates) {
		List<String> names = Stream.of(candidates)
			.filter(StringUtils::hasText)
			.map((name) -> END_OF_NAME.split(String.valueOf(name), 2)[0].strip())
			.toList();
		return names.isEmpty() ? List.of("unnamed") : names;
	}

	public Report named(@Nullable String... candidates) {
		return named(namesOf(candidates));
	}

	public Report named(List<String> names) {
		return new Report(this.risk, this.error, this.subject, this.problem, this.remedy, names, this.occasion);
	}

	public Report on(String occasion) {
		return new Report(this.risk, this.error, this.subject, this.problem, this.remedy, this.names, occasion);
	}

	public Report withRemedy(String remedy) {
		return new Report(this.risk, this.error, this.subject, this.problem, remedy, this.names, this.occasion);
	}

	public Report underLock(String key) {
		return on("This has happened under lock " + LockRequest.describe(key));
	}

	public String statement() {
		return this.subject + ": " + this.problem;
	}

	/** Return the remedy, and how to declare the subject as intended. */
	public String choices() {
		return this.remedy.contains(this.risk.property()) ? this.remedy : "%s. If this is intended, add '%s' to %s"
			.formatted(this.remedy, this.names.get(0), this.risk.property());
	}

	/** Return the exception for a check that no declaration can turn off. */
	public InvalidLockDefinitionException refusal() {
		return failure(this.remedy);
	}

	InvalidLockDefinitionException failure(String fix) {
		return new InvalidLockDefinitionException(this.subject, this.problem, afterOccasion(fix));
	}

	String message(String fix) {
		return statement() + ". " + afterOccasion(fix);
	}

	private String afterOccasion(String text) {
		return this.occasion.isEmpty() ? text : this.occasion + ". " + text;
	}

}
