package org.lockspring.autoconfigure.internal.check;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.StreamSupport;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockRequest;
import org.lockspring.assumption.internal.DurationUnits;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** Reports values that the binder accepts, but reads differently than their author. */
record PropertyValueCheck(Environment environment, Binder binder, Supplier<UsedProperties> used, Reporter reporter) {

	private static final String NAMESPACE = "lock.namespace";

	private static final String APPLICATION = "spring.application.name";

	/** As Spring, Kubernetes, a shell and Maven write them. */
	private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{[^}]*}?|\\$\\(\\w+\\)|^\\$[A-Z_]+$|^@[\\w.-]+@$");

	/** A build replaces these, but an IDE may run without that step. */
	private static final Pattern BUILD_PLACEHOLDER = Pattern.compile("@[\\w.-]+@");

	/** Neither is a namespace that somebody has chosen. */
	private static final Set<String> LABELS = Set.of(APPLICATION, "lock.instance-name");

	/** The properties for which the manual gives zero a meaning. */
	private static final Set<String> MAY_BE_ZERO = Set.of("lock.wait-time", "lock.assumptions.interval",
			"lock.leader.first-election-timeout");

	/** The fallback for an empty value, where that decides who excludes whom. */
	private static final Map<String, String> FALLBACKS = Map.of("lock.efficiency.backend",
			"the locks are in whichever store is available", "lock.correctness.backend",
			"the locks are in whichever store is available", "lock.tables.schema",
			"the tables are those in the connection's schema", "lock.fencing.jdbc.data-source",
			"the primary DataSource is the guarded one");

	/** Check a duration or a count. An order may be any number. */
	void checkNumber(KnownProperty property) {
		String name = property.name().toString();
		String value = (property.isDuration() || property.isNumber()) ? text(name).orElse("") : "";
		if (value.isBlank() || name.endsWith(".order")) {
			return;
		}
		Duration duration = property.isDuration() ? this.binder.bind(name, Duration.class).get()
				: Duration.ofMillis(this.binder.bind(name, Integer.class).get());
		boolean mayBeZero = MAY_BE_ZERO.contains(name);
		if (duration.compareTo(Duration.ofMillis(mayBeZero ? 0 : 1)) < 0) {
			throw new InvalidLockDefinitionException(name,
					"\"%s\" is %s".formatted(value,
							mayBeZero ? "negative" : "less than 1" + (property.isDuration() ? " ms" : "")),
					"Remove it to get the default, or write a larger value" + (name.startsWith("lock.hand-over.")
							? ". To turn hand-overs off, set lock.hand-over.enabled=false" : ""));
		}
		if (property.isDuration()) {
			(name.endsWith("retention") ? DurationUnits.findLong(name, value) : DurationUnits.find(name, value))
				.map(this::unlessShared)
				.ifPresent(this.reporter::report);
		}
	}

	/** A unit would break a field of the application that is a number. */
	private Report unlessShared(Report unit) {
		return !this.used.get().isShared(PropertyWords.of(unit.subject())) ? unit
				: unit.withRemedy("Both the application and the locks read this name. Give the application's property "
						+ "another name, and remove this one. If the locks need the value too, keep it with a unit");
	}

	/** Check a text, which may decide where the locks are. */
	void checkText(KnownProperty property) {
		String name = property.name().toString();
		// Any text is a valid password, and a report would reveal a part of it
		if (property.type().equals(String.class.getName()) && !name.endsWith(".password")) {
			text(name).ifPresent((value) -> checkPlaceholder(name, value));
		}
		else if (property.type().equals("java.util.List<java.lang.String>")) {
			this.binder.bind(name, Bindable.listOf(String.class))
				.ifBound((values) -> values.forEach((value) -> checkPlaceholder(name, value)));
		}
		if (FALLBACKS.containsKey(name)) {
			checkNotEmpty(name, FALLBACKS.get(name));
		}
	}

	/** Only the source whose value counts is checked. */
	private void checkYaml(String name) {
		StreamSupport.stream(ConfigurationPropertySources.get(this.environment).spliterator(), false)
			.map((source) -> source.getConfigurationProperty(ConfigurationPropertyName.of(name)))
			.filter(Objects::nonNull)
			.findFirst()
			.flatMap((property) -> NamespaceFlaws.converted(property, !LABELS.contains(name)))
			.ifPresent(this.reporter::report);
	}

	/**
	 * Check the property that has supplied the namespace. Other tools read the
	 * application's name too, so its flaws are only warnings.
	 */
	void checkNamespace(String namespace) {
		Optional<String> explicit = text(NAMESPACE);
		if (explicit.filter(String::isBlank).isPresent()) {
			this.reporter.report(NamespaceFlaws.empty(namespace));
		}
		if (explicit.filter(StringUtils::hasText).isPresent()) {
			NamespaceFlaws.of(NAMESPACE, explicit.get(), true).ifPresent(this.reporter::report);
			checkYaml(NAMESPACE);
			return;
		}
		if (namespace.equals("application")) {
			checkNotEmpty(APPLICATION,
					"the locks have the namespace 'application', like those of every unnamed application");
		}
		text(APPLICATION).filter(namespace::equals).ifPresent((value) -> {
			checkPlaceholder(APPLICATION, value);
			checkYaml(APPLICATION);
			NamespaceFlaws.of(APPLICATION, value, false).ifPresent(this.reporter::report);
		});
	}

	private void checkPlaceholder(String name, String value) {
		PLACEHOLDER.matcher(value)
			.results()
			.map(MatchResult::group)
			.findFirst()
			.ifPresent((placeholder) -> this.reporter.report(new Report(Risk.SUSPECT_VALUE,
					!LABELS.contains(name) && !BUILD_PLACEHOLDER.matcher(placeholder).matches(), name,
					"the placeholder %s is not resolved, so it is taken literally, unlike on an instance that resolves it"
						.formatted(LockRequest.describe(placeholder)),
					"Define the variable, or write the value itself")));
	}

	/** A warning, because an empty value is a common way to ask for the default. */
	private void checkNotEmpty(String name, String fallback) {
		if (text(name).filter(String::isBlank).isPresent()) {
			this.reporter.warn(Risk.SUSPECT_VALUE, name,
					"it is empty, so " + fallback + ", unlike on an instance that has a value",
					"Give it a value, or remove it");
		}
	}

	private Optional<String> text(String name) {
		return Optional.ofNullable(this.binder.bind(name, String.class).orElse(null));
	}

}
