package org.lockspring.autoconfigure.internal.check;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.ReportedMistakes;
import org.lockspring.internal.report.Risk;
import org.lockspring.testing.Manual;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SimpleCommandLinePropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.mock.env.MockEnvironment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

/** {@code -Ddocs.update=true} writes the removed properties into the metadata. */
@Tag("extended")
class RemovedPropertyTests {

	private static final Path METADATA = Manual.LIBRARY
		.resolve("src/main/resources/META-INF/additional-spring-configuration-metadata.json");

	private static final List<String> NAMES = RemovedProperty.all().stream().map(RemovedProperty::name).toList();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class));

	@Test
	void everySpellingIsRefusedWithTheAdvice() {
		for (RemovedProperty removed : RemovedProperty.all()) {
			spellings(removed.name())
				.forEach((source) -> assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.as("%s", source.getSource())
					.isThrownBy(() -> check(source))
					.withMessageStartingWith(removed.name() + ": this property has been removed")
					.withMessageEndingWith(removed.advice()));
		}
	}

	private static Stream<PropertySource<?>> spellings(String name) {
		String camelCase = Pattern.compile("-(.)")
			.matcher(name)
			.replaceAll((letter) -> letter.group(1).toUpperCase(Locale.ROOT));
		String variable = name.toUpperCase(Locale.ROOT).replace('.', '_');
		Stream<PropertySource<?>> files = Stream.of(name, camelCase, name.replace('-', '_'))
			.flatMap((each) -> Stream.of(each, each + "[0]"))
			.map((each) -> new MapPropertySource("file", Map.of(each, "x")));
		Stream<PropertySource<?>> variables = Stream.of(variable.replace("-", ""), variable.replace('-', '_'))
			.flatMap((each) -> Stream.of(each, each + "_0"))
			.map(RemovedPropertyTests::variable);
		return Stream.concat(Stream.concat(files, variables),
				Stream.of(new SimpleCommandLinePropertySource("--" + name + "=x")));
	}

	@ParameterizedTest
	@ValueSource(strings = { "unprotected: [a, b]", "unprotected: []", "unprotected:", "unprotected: ${UNDEFINED}",
			"'[unprotected]': a" })
	void entryOfTheMapIsRefusedInYaml(String entry) throws IOException {
		PropertySource<?> yaml = new YamlPropertySourceLoader()
			.load("yaml", new ByteArrayResource(("lock.intended:\n  " + entry).getBytes(StandardCharsets.UTF_8)))
			.get(0);
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> check(yaml))
			.withMessageStartingWith("lock.intended.unprotected: ");
	}

	@Test
	void noValidPropertyIsRefused() {
		validNames().forEach((name) -> spellings(name)
			.forEach((source) -> assertThatNoException().as("%s", source.getSource()).isThrownBy(() -> check(source))));
	}

	@Test
	void failureNamesTheVariableButNotItsValue() {
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> check(variable("LOCK_ONCE_INITIALIZE_SCHEMA")))
			.withMessageContaining("LOCK_ONCE_INITIALIZE_SCHEMA")
			.withMessageNotContaining("secret");
	}

	/** Without a store, the locked bean would stop the start with another message. */
	@ParameterizedTest
	@ValueSource(strings = { "lock.on-mistake=warn", "lock.enabled=false", "lock.intended.unknown-property=*" })
	void startFailsBeforeAnyOtherCheckAndNamesAllOfThem(String setting) {
		this.runner.withBean(Locked.class)
			.withPropertyValues(setting, "lock.jdbc.initialize-schema=always", "lock.leader.check-listeners=false")
			.run((context) -> assertThat(context).getFailure()
				.isInstanceOf(InvalidLockDefinitionException.class)
				.hasMessageContainingAll("lock.jdbc.initialize-schema, lock.leader.check-listeners: these properties",
						"lock.tables.initialize", "lock.intended.listener-without-election"));
	}

	@Test
	void misspelledNameIsNotCorrectedToARemovedOne() {
		this.runner
			.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory",
					"lock.jdbc.initialise-schema=always", "lock.intended.unprotectd=*")
			.run((context) -> assertThat(String.join("\n", ReportedMistakes.of(context))).doesNotContain(NAMES));
	}

	@Test
	void adviceNamesOnlyValidProperties() {
		Pattern property = Pattern.compile("\\block(\\.[a-z-]++)++(?!\\.<)");
		assertThat(RemovedProperty.all()
			.stream()
			.flatMap((removed) -> property.matcher(removed.advice()).results().map(MatchResult::group))).isNotEmpty()
			.isSubsetOf(validNames());
	}

	@Test
	void noOtherCodeNamesARemovedProperty() {
		Pattern removed = Pattern.compile(NAMES.stream()
			.map(Pattern::quote)
			.collect(Collectors.joining("|", "(", "|initialize-schema)(?![\\w-])")));
		assertThat(Manual.files(Manual.LIBRARY.resolve("src/main/java"), ".java"))
			.filteredOn((file) -> removed.matcher(Manual.read(file)).find())
			.singleElement()
			.matches((file) -> file.endsWith("RemovedProperty.java"));
	}

	@Test
	void metadataHasEachWithTheLevelError() throws IOException {
		String current = Manual.read(METADATA);
		List<String> entries = Arrays
			.stream(current.substring(current.indexOf("    {"), current.lastIndexOf("\n  ]")).split(",\n(?= {4}\\{)"))
			.filter((entry) -> !entry.contains("\"deprecation\""))
			.collect(Collectors.toCollection(ArrayList::new));
		RemovedProperty.all().forEach((removed) -> entries.add(entry(removed)));
		String generated = "{\n  \"properties\": [\n" + String.join(",\n", entries) + "\n  ]\n}\n";
		if (Boolean.getBoolean("docs.update")) {
			Files.writeString(METADATA, generated);
		}

		assertThat(METADATA).as("to update the file, run this test with -Ddocs.update=true").hasContent(generated);
		assertThat(Manual.metadata())
			.filteredOn((property) -> property.get("deprecation") instanceof Map<?, ?> deprecation
					&& "error".equals(deprecation.get("level")))
			.extracting((property) -> property.get("name"))
			.containsExactlyInAnyOrderElementsOf(NAMES);
	}

	private static String entry(RemovedProperty removed) {
		String replacement = (removed.replacement() != null)
				? ",\n    \"replacement\": \"" + removed.replacement() + "\"" : "";
		return """
				{
				  "name": "%s",
				  "deprecation": {
				    "level": "error",
				    "reason": "%s."%s
				  }
				}""".formatted(removed.name(), removed.advice(), replacement).indent(4).stripTrailing();
	}

	private static List<String> validNames() {
		return Stream
			.concat(Manual.properties().stream().map((property) -> (String) property.get("name")),
					Stream.of(Risk.values()).map(Risk::property))
			.toList();
	}

	private static PropertySource<?> variable(String name) {
		return new SystemEnvironmentPropertySource("test-systemEnvironment", Map.of(name, "secret"));
	}

	private static void check(PropertySource<?> source) {
		MockEnvironment environment = new MockEnvironment();
		environment.getPropertySources().addFirst(source);
		new RemovedPropertyCheck(environment).postProcessBeanFactory(new DefaultListableBeanFactory());
	}

	static class Locked {

		@DistributedLock(key = "k")
		public void run() {
		}

	}

}
