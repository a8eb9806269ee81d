package org.lockspring.autoconfigure.internal.check;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import org.lockspring.LockRequest;
import org.lockspring.assumption.internal.DurationUnits;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.util.StringUtils;

/** Reports values that the binder accepts, but reads differently than their author. */
record PropertyValueCheck(Binder binder, Reporter reporter) {

	private static final String NAMESPACE = "lock.namespace";

	private static final String APPLICATION = "spring.application.name";

	/** As Spring, Kubernetes, a shell and Maven write them. */
	private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{[^}]*}?|\\$\\(\\w+\\)|^\\$[A-Z_]+$|^@[\\w.-]+@$");

	/** A build replaces these, but an IDE may run without that step. */
	private static final Pattern BUILD_PLACEHOLDER = Pattern.compile("@[\\w.-]+@");

	/** Neither is a namespace that somebody has chosen. */
	private static final Set<String> LABELS = Set.of(APPLICATION, "lock.instance-name");

	/** The fallback for an empty value, where that decides who excludes whom. */
	private static final Map<String, String> FALLBACKS = Map.of("lock.efficiency.backend",
			"the locks are in whichever store is available", "lock.correctness.backend",
			"the locks are in whichever store is available", "lock.tables.schema",
			"the tables are those in the connection's schema", "lock.fencing.jdbc.data-source",
			"the primary DataSource is the guarded one");

	void checkDurations(List<KnownProperty> known) {
		known.stream()
			.filter(KnownProperty::isDuration)
			.forEach((property) -> text(property.name().toString()).ifPresent((value) -> checkUnit(property, value)));
	}

	private void checkUnit(KnownProperty property, String value) {
		String name = property.name().toString();
		if (name.endsWith("retention")) {
			DurationUnits.checkLong(name, value, this.reporter);
		}
		else {
			DurationUnits.check(name, value, this.reporter);
		}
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
			return;
		}
		if (namespace.equals("application")) {
			checkNotEmpty(APPLICATION,
					"the locks have the namespace 'application', like those of every unnamed application");
		}
		text(APPLICATION).filter(namespace::equals).ifPresent((value) -> {
			checkPlaceholder(APPLICATION, value);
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
