package org.lockspring.autoconfigure.internal.check;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.aot.AotDetector;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.function.SingletonSupplier;

/**
 * Refuses names that nothing reads: those below {@code lock} in a configuration file, and
 * elsewhere those that resemble one of our properties.
 */
final class PropertyNameCheck {

	private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of("lock");

	private static final ConfigurationPropertyName INTENDED = PREFIX.append("intended");

	private static final String STORES = "lock.efficiency.backend and lock.correctness.backend choose the store, as in lock.efficiency.backend=jdbc";

	/** The groups that users expect to have a switch, and what decides instead. */
	private static final Map<String, String> CHOICES = Map.of("redis", STORES, "redlock", STORES, "jdbc", STORES,
			"etcd", STORES, "zookeeper", STORES, "mongodb", STORES, "redisson",
			"The locks use Redisson only for the keys in lock.redisson.names. " + STORES, "shedlock",
			"ShedLock uses these locks unless the application declares a LockProvider bean");

	private final List<KnownProperty> known;

	private final ConfigurableEnvironment environment;

	/** This and the next are expensive, and only needed once a name is suspect. */
	private final Supplier<PropertyCorrections> corrections;

	private final Supplier<UsedProperties> used;

	PropertyNameCheck(List<KnownProperty> known, ConfigurableEnvironment environment, Supplier<UsedProperties> used) {
		// The metadata has one map for all ids, which would accept a misspelled one
		this.known = Stream
			.concat(known.stream().filter((each) -> !each.name().equals(INTENDED)),
					List.of(Risk.values())
						.stream()
						.map((risk) -> new KnownProperty(ConfigurationPropertyName.of(risk.property()),
								"java.util.List<java.lang.String>")))
			.toList();
		this.environment = environment;

		this.corrections = SingletonSupplier.of(() -> new PropertyCorrections(this.known));
		this.used = used;
	}

	void check(Reporter reporter, Mistakes mistakes) {
		// The conditions ran at build time, so the names that they read are not known
		if (AotDetector.useGeneratedArtifacts()) {
			return;
		}
		for (ConfigurationPropertySource source : ConfigurationPropertySources.get(this.environment)) {
			if (source instanceof IterableConfigurationPropertySource iterable) {
				mistakes.checkEach(iterable.stream().toList(), (name) -> check(source, name, reporter));
			}
		}
	}

	private void check(ConfigurationPropertySource source, ConfigurationPropertyName name, Reporter reporter) {
		PropertyWords words = PropertyWords.of(name);
		if (!words.letters().contains("lock")
				|| this.known.stream().anyMatch((property) -> binds(property, source, name))) {
			return;
		}
		ConfigurationProperty property = source.getConfigurationProperty(name);
		List<KnownProperty> meant = (property != null) ? this.corrections.get().of(words, property.getValue())
				: List.of();
		if (meant.isEmpty() && (property == null || !isOurs(source, property))) {
			return;
		}
		boolean variable = isEnvironment(source);
		String subject = spell(name.chop(words.size()), variable);
		if (meant.stream().anyMatch((each) -> PropertyWords.of(each.name()).equals(words))) {
			reporter.refuse(Risk.UNKNOWN_PROPERTY, subject, "it takes one value and no list, so it is ignored",
					"Write one value, with commas between the addresses of servers");
		}
		else if (!this.used.get().contains(words, variable)) {
			// A declaration without effect hides nothing
			reporter.report(new Report(Risk.UNKNOWN_PROPERTY, !INTENDED.isAncestorOf(name), subject,
					"there is no such property, so the locks ignore it",
					remedy(words, meant, Objects.requireNonNull(property).getValue(), variable)));
		}
	}

	/**
	 * Other programs own the environment too. YAML has an empty value for an empty group.
	 */
	private static boolean isOurs(ConfigurationPropertySource source, ConfigurationProperty property) {
		return source.getUnderlyingSource() instanceof OriginTrackedMapPropertySource
				&& (PREFIX.isAncestorOf(property.getName()) || PREFIX.equals(property.getName()))
				&& !property.getValue().toString().isEmpty();
	}

	/**
	 * Without a similar name, a value such as 'jdbc' tells which properties were meant.
	 */
	private String remedy(PropertyWords name, List<KnownProperty> similar, Object value, boolean variable) {
		if (name.size() == 3 && name.last().equals("enabled") && CHOICES.containsKey(name.elements().get(1))) {
			return "Remove it. " + CHOICES.get(name.elements().get(1));
		}
		Stream<KnownProperty> meant = similar.isEmpty()
				? this.known.stream().filter((each) -> each.isEnum() && each.accepts(value)) : similar.stream();
		String safe = spell(meant.filter((each) -> !each.mayWeaken(value)), variable);
		return safe.isEmpty() ? "Remove it, or correct its name"
				: (similar.isEmpty() ? "Remove it, or write " : "Write ") + safe;
	}

	private static String spell(Stream<KnownProperty> properties, boolean variable) {
		return properties.map((each) -> spell(each.name(), variable)).collect(Collectors.joining(" or "));
	}

	/** Return whether the binder takes the value of a property from a name. */
	private static boolean binds(KnownProperty property, ConfigurationPropertySource source,
			ConfigurationPropertyName name) {
		if (!isEnvironment(source)) {
			return property.name().equals(name) || (property.hasElements() && property.name().isAncestorOf(name));
		}
		PropertyWords words = PropertyWords.of(name);
		PropertyWords ours = PropertyWords.of(property.name());
		return property.hasElements() ? words.isWithin(ours)
				: words.letters().equals(ours.letters()) && source.getConfigurationProperty(property.name()) != null;
	}

	private static boolean isEnvironment(ConfigurationPropertySource source) {
		return source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
	}

	private static String spell(ConfigurationPropertyName name, boolean variable) {
		return variable ? String.join("_", PropertyWords.of(name).elements()).toUpperCase(Locale.ROOT)
				: name.toString();
	}

}
