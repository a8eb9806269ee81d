package org.lockspring.manual;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringReader;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.tools.ToolProvider;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;
import org.lockspring.internal.report.Risk;
import org.lockspring.testing.Manual;

import org.springframework.beans.factory.config.YamlPropertiesFactoryBean;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.util.ClassUtils;
import org.springframework.util.FileSystemUtils;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the examples of the README and the manual.
 */
@Tag("extended")
class DocumentationTests {

	private static final Path EXAMPLES = Path.of("target/examples");

	private static final Path BANK = Path.of("../sample-app/bank.md");

	private static final Pattern TYPE = Pattern.compile("(?m)^class (\\w+)");

	private static final Pattern VERSION = Pattern.compile("<version>(.+)</version>|'org\\.lockspring:.+:(.+)'");

	private static final Pattern INLINE_PROPERTY = Pattern.compile("`([\\w.-]+)=([^` ]+)`");

	private static final Pattern STATEMENT = Pattern
		.compile("`(?:``sql\n)?((?:SELECT|UPDATE|DELETE)\\s[^`]*\\slock_[^`]*)`");

	/**
	 * The complete classes and {@code example.Application} are one application, which the
	 * examples that are tests start. The listeners need a broker, so other tests contain
	 * them, and {@code .ci/quick-start} runs the bank.
	 */
	@Test
	void javaExamplesCompileAndTheirTestsPass() throws Exception {
		FileSystemUtils.deleteRecursively(EXAMPLES);
		Files.createDirectories(EXAMPLES);
		List<String> arguments = new ArrayList<>(
				List.of("-proc:none", "-parameters", "-Xlint:deprecation,unchecked", "-d", EXAMPLES.toString()));
		List<String> tests = new ArrayList<>();
		List<String> elsewhere = blocks("java", Stream.of(Path.of("../docs/guide/events.md"), BANK));
		for (String example : blocks("java")) {
			if (isFragment(example) || elsewhere.contains(example)) {
				continue;
			}
			String type = typeOf(example);
			Path file = EXAMPLES.resolve(type + ".java");
			assertThat(file).as("another example with the name of this class").doesNotExist();
			arguments.add(Files.writeString(file, "package example; " + example).toString());
			if (type.endsWith("Tests")) {
				tests.add("example." + type);
			}
		}
		// These classes refer to those of the manual, so the build cannot compile them
		for (Path file : Manual.files(Path.of("src/test/examples"), ".java")) {
			arguments.add(file.toString());
			if (file.toString().endsWith("Tests.java")) {
				tests.add("example." + typeOf(Manual.read(file)));
			}
		}
		ByteArrayOutputStream errors = new ByteArrayOutputStream();
		ToolProvider.getSystemJavaCompiler().run(null, null, errors, arguments.toArray(String[]::new));
		assertThat(errors.toString()).isEmpty();
		// No store runs. The webhook is shown in two languages
		Files.writeString(EXAMPLES.resolve("application.properties"), """
				lock.efficiency.backend=memory
				lock.correctness.backend=memory
				lock.intended.shared-once-key=Webhooks#handle""");
		TestExecutionSummary summary = run(tests);
		assertThat(summary.getFailures()).extracting(TestExecutionSummary.Failure::getException).isEmpty();
		assertThat(summary.getTestsSucceededCount()).isGreaterThanOrEqualTo(tests.size()).isPositive();
	}

	private static TestExecutionSummary run(List<String> tests) throws IOException {
		SummaryGeneratingListener listener = new SummaryGeneratingListener();
		ClassLoader original = Thread.currentThread().getContextClassLoader();
		// Stays open, because Spring keeps the application context
		ClassLoader examples = new URLClassLoader(new URL[] { EXAMPLES.toUri().toURL() }, original);
		Thread.currentThread().setContextClassLoader(examples);
		try {
			LauncherFactory.create(LauncherConfig.builder().enableTestExecutionListenerAutoRegistration(false).build())
				.execute(LauncherDiscoveryRequestBuilder.request()
					.selectors(tests.stream().map((test) -> DiscoverySelectors.selectClass(examples, test)).toList())
					.build(), listener);
		}
		finally {
			Thread.currentThread().setContextClassLoader(original);
		}
		return listener.getSummary();
	}

	@Test
	void javaFragmentsAreCopiesOfTestedCode() {
		List<String> sources = Stream
			.of(Manual.files(Path.of("src/test"), ".java"), Manual.files(Manual.LIBRARY.resolve("src/test"), ".java"),
					List.of(BANK))
			.flatMap(List::stream)
			.map((file) -> StringUtils.trimAllWhitespace(Manual.read(file)))
			.toList();
		assertThat(blocks("java")).filteredOn(DocumentationTests::isFragment)
			.isNotEmpty()
			.allMatch(
					(example) -> sources.stream()
						.anyMatch((source) -> source.contains(StringUtils.trimAllWhitespace(example))),
					"is part of a test");
	}

	private static boolean isFragment(String example) {
		return !example.contains("import ");
	}

	/** The build has compiled these files with the tests. */
	@Test
	void kotlinExamplesAreTestedFiles() {
		for (String example : blocks("kotlin")) {
			assertThat(Manual.LIBRARY.resolve("src/test/kotlin/example/kotlin/" + typeOf(example) + ".kt"))
				.hasContent("package example.kotlin\n\n" + example);
		}
	}

	@Test
	void versionsOfTheExamplesAreThoseOfTheBuild() throws IOException {
		String build = Files.readString(Path.of("../pom.xml"));
		Stream.concat(blocks("xml").stream(), blocks("groovy").stream())
			.flatMap((example) -> VERSION.matcher(example).results())
			.forEach((version) -> assertThat(build)
				.contains(">" + ((version.group(1) != null) ? version.group(1) : version.group(2)) + "</"));
	}

	@Test
	void propertiesOfTheExamplesExistAndHaveValidValues() throws Exception {
		List<Map.Entry<?, ?>> examples = new ArrayList<>();
		for (String example : blocks("yaml")) {
			YamlPropertiesFactoryBean yaml = new YamlPropertiesFactoryBean();
			yaml.setResources(new ByteArrayResource(example.getBytes()));
			examples.addAll(yaml.getObject().entrySet());
		}
		for (String example : blocks("properties")) {
			Properties properties = new Properties();
			properties.load(new StringReader(example));
			examples.addAll(properties.entrySet());
		}
		for (Path page : Manual.pages()) {
			INLINE_PROPERTY.matcher(Files.readString(page))
				.results()
				.forEach((property) -> examples.add(Map.entry(property.group(1), property.group(2))));
		}
		Map<String, String> types = new HashMap<>(properties());
		EnumSet.allOf(Risk.class).forEach((risk) -> types.put(risk.property(), List.class.getName()));
		for (Map.Entry<?, ?> example : examples) {
			String name = example.getKey().toString();
			if (name.startsWith("lock.") || name.startsWith("management.endpoint.locks.")) {
				assertThat(types).containsKey(name);
				Class<?> type = ClassUtils.forName(types.get(name).replaceAll("<.*", ""), null);
				assertThat(ApplicationConversionService.getSharedInstance().convert(example.getValue(), type))
					.isNotNull();
			}
		}
	}

	@Test
	void statementsOfTheExamplesFitTheTables() throws IOException {
		EmbeddedDatabase database = new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2)
			.generateUniqueName(true)
			.addScripts("org/lockspring/jdbc/schema-lock-h2.sql", "org/lockspring/jdbc/schema-fence-h2.sql",
					"org/lockspring/jdbc/schema-run-h2.sql")
			.build();
		try {
			for (Path page : Manual.pages()) {
				STATEMENT.matcher(Files.readString(page))
					.results()
					.forEach((statement) -> new JdbcTemplate(database).execute(statement.group(1)));
			}
		}
		finally {
			database.shutdown();
		}
	}

	/** The names of the properties, and their types. */
	private static Map<String, String> properties() {
		return Manual.properties()
			.stream()
			.collect(Collectors.toMap((property) -> (String) property.get("name"),
					(property) -> (String) property.get("type")));
	}

	private static List<String> blocks(String language) {
		return blocks(language, Manual.pages().stream());
	}

	private static List<String> blocks(String language, Stream<Path> pages) {
		Pattern block = Pattern.compile("(?ms)^```" + language + "\n(.*?)^```$");
		List<String> blocks = pages.flatMap((page) -> block.matcher(Manual.read(page)).results())
			.map((match) -> match.group(1))
			.toList();
		assertThat(blocks).isNotEmpty();
		return blocks;
	}

	private static String typeOf(String example) {
		Matcher type = TYPE.matcher(example);
		assertThat(type.find()).as("the example is a complete class: %s", example).isTrue();
		return type.group(1);
	}

}
