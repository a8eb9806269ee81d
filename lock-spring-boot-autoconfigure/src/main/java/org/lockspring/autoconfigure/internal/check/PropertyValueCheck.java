package org.lockspring.autoconfigure.internal.check;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import org.lockspring.LockRequest;
import org.lockspring.assumption.internal.DurationScale;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.util.StringUtils;

/** Reports values that the binder accepts, but reads differently than their author. */
record PropertyValueCheck(Binder binder, Reporter reporter) {

	private static final String NAMESPACE = "lock.namespace";

	/** As Spring, Kubernetes, a shell and Maven write them. */
	private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{[^}]*}?|\\$\\(\\w+\\)|^\\$[A-Z_]+$|^@[\\w.-]+@$");

	private static final Pattern PADDED = Pattern.compile("[\\s\"'].*|.*[\\s\"']",
			Pattern.DOTALL | Pattern.UNICODE_CHARACTER_CLASS);

	/** The fallback for an empty value, where that decides who excludes whom. */
	private static final Map<String, String> FALLBACKS = Map.of(NAMESPACE, "the application's name is the namespace",
			"lock.efficiency.backend", "the locks are in whichever store is available", "lock.correctness.backend",
			"the locks are in whichever store is available", "lock.tables.schema",
			"the tables are those in the connection's schema", "lock.fencing.jdbc.data-source",
			"the primary DataSource is the guarded one");

	void checkDurations(List<KnownProperty> known) {
		known.stream()
			.filter(KnownProperty::isDuration)
			.forEach((property) -> text(property.name().toString()).ifPresent((value) -> checkUnit(property, value)));
	}

	private void checkUnit(KnownProperty property, String value) {
		String usual = property.defaultValue();
		DurationScale scale = usual.endsWith("ms") ? DurationScale.MILLISECONDS : usual.endsWith("d")
				? DurationScale.DAYS : usual.matches("\\ds") ? DurationScale.WAIT : DurationScale.SECONDS;
		scale.check(property.name().toString(), value, this.reporter);
	}

	/** Check the texts that decide where the locks are. */
	void checkTexts(List<KnownProperty> known) {
		for (KnownProperty property : known) {
			String name = property.name().toString();
			// Any text is a valid password, and a report would reveal a part of it
			if (property.type().equals(String.class.getName()) && !name.endsWith(".password")) {
				text(name).ifPresent((value) -> checkPlaceholder(name, value));
			}
			else if (property.type().equals("java.util.List<java.lang.String>")) {
				this.binder.bind(name, Bindable.listOf(String.class))
					.ifBound((values) -> values.forEach((value) -> checkPlaceholder(name, value)));
			}
		}
		FALLBACKS.forEach(this::checkNotEmpty);
		text(NAMESPACE).ifPresent((value) -> checkPadding(NAMESPACE, value));
	}

	/** Check the application's name if it has become the namespace. */
	void checkApplicationName(String namespace) {
		String name = "spring.application.name";
		if (text(NAMESPACE).filter(StringUtils::hasText).isEmpty()) {
			if (namespace.equals("application")) {
				checkNotEmpty(name,
						"the locks have the namespace 'application', like those of every unnamed application");
			}
			text(name).filter(namespace::equals).ifPresent((value) -> {
				checkPlaceholder(name, value);
				checkPadding(name, value);
			});
		}
	}

	private void checkPlaceholder(String name, String value) {
		PLACEHOLDER.matcher(value)
			.results()
			.map(MatchResult::group)
			.findFirst()
			.ifPresent((placeholder) -> report(name,
					"the placeholder %s is not resolved, so it is taken literally, unlike on an instance that resolves it"
						.formatted(LockRequest.describe(placeholder)),
					"Define the variable, or write the value itself"));
	}

	private void checkNotEmpty(String name, String fallback) {
		if (text(name).filter(String::isBlank).isPresent()) {
			report(name, "it is empty, so " + fallback + ", unlike on an instance that has a value",
					"Give it a value, or remove it");
		}
	}

	private void checkPadding(String name, String value) {
		if (!value.isBlank() && PADDED.matcher(value).matches()) {
			report(name,
					"the blanks or quotes around %s are part of the namespace, so instances without them have other locks"
						.formatted(LockRequest.describe(value)),
					"Write %s, and do not run old and new instances together"
						.formatted(value.replaceAll("(?U)^[\\s\"']+|[\\s\"']+$", "")));
		}
	}

	private void report(String name, String problem, String remedy) {
		this.reporter.refuse(Risk.SUSPECT_VALUE, name, problem, remedy);
	}

	private Optional<String> text(String name) {
		return Optional.ofNullable(this.binder.bind(name, String.class).orElse(null));
	}

}
