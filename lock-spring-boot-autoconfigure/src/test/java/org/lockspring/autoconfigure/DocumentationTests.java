package org.lockspring.autoconfigure;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringReader;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.tools.ToolProvider;

import org.junit.jupiter.api.Test;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

import org.springframework.beans.factory.config.YamlPropertiesFactoryBean;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.util.ClassUtils;
import org.springframework.util.FileSystemUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the examples and the links of the README and the pages in docs/, and compares the
 * table of properties with the code.
 */
class DocumentationTests {

	private static final Path EXAMPLES = Path.of("target/examples");

	private static final Pattern TYPE = Pattern.compile("(?m)^class (\\w+)");

	private static final Pattern VERSION = Pattern.compile("<version>(.+)</version>|'org\\.lockspring:.+:(.+)'");

	private static final Pattern INLINE_PROPERTY = Pattern.compile("`([\\w.-]+)=([^` ]+)`");

	private static final Pattern STATEMENT = Pattern
		.compile("`(?:``sql\n)?((?:SELECT|UPDATE|DELETE)\\s[^`]*\\slock_[^`]*)`");

	private static final Pattern LINK = Pattern.compile("]\\((?!http)([^)#]*)#?([^)]*)\\)");

	private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");

	/**
	 * The names in the first column. One that begins with a dot replaces the end of the
	 * first one.
	 */
	private static final Pattern PROPERTIES = Pattern.compile("(?m)^\\| (`[^|]*`) \\|");

	/**
	 * Every example is a complete file, except on the pages about fencing and events:
	 * other tests contain those, and run them. {@code .ci/quick-start} runs the README's.
	 * The others and {@code example.Application} are one application, which the examples
	 * that are tests start.
	 */
	@Test
	void javaExamplesCompileAndTheirTestsPass() throws Exception {
		FileSystemUtils.deleteRecursively(EXAMPLES);
		Files.createDirectories(EXAMPLES);
		List<String> arguments = new ArrayList<>(
				List.of("-proc:none", "-parameters", "-Xlint:deprecation,unchecked", "-d", EXAMPLES.toString()));
		List<String> tests = new ArrayList<>();
		for (String example : blocks("java")) {
			String type = typeOf(example);
			Path file = EXAMPLES.resolve(type + ".java");
			assertThat(file).as("another example with the name of this class").doesNotExist();
			arguments.add(Files.writeString(file, "package example; " + example).toString());
			if (type.endsWith("Tests")) {
				tests.add("example." + type);
			}
		}
		ByteArrayOutputStream errors = new ByteArrayOutputStream();
		ToolProvider.getSystemJavaCompiler().run(null, null, errors, arguments.toArray(String[]::new));
		assertThat(errors.toString()).isEmpty();
		// The page about tests names this file and its properties
		Files.writeString(EXAMPLES.resolve("application.properties"),
				"lock.efficiency.backend=memory\n" + "lock.correctness.backend=memory");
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

	/** The build has compiled these files with the tests. */
	@Test
	void kotlinExamplesAreTestedFiles() throws IOException {
		for (String example : blocks("kotlin")) {
			assertThat(Path.of("src/test/kotlin/example/kotlin", typeOf(example) + ".kt"))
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
		for (Path page : pages()) {
			INLINE_PROPERTY.matcher(Files.readString(page))
				.results()
				.forEach((property) -> examples.add(Map.entry(property.group(1), property.group(2))));
		}
		Map<String, String> types = properties();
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
			for (Path page : pages()) {
				STATEMENT.matcher(Files.readString(page))
					.results()
					.forEach((statement) -> new JdbcTemplate(database).execute(statement.group(1)));
			}
		}
		finally {
			database.shutdown();
		}
	}

	@Test
	void linksLeadToFilesAndHeadings() throws IOException {
		for (Path page : pages()) {
			for (MatchResult link : LINK.matcher(Files.readString(page)).results().toList()) {
				Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
				assertThat(target).as("target of a link in %s", page).exists();
				if (!link.group(2).isEmpty()) {
					assertThat(anchors(target)).as("link from %s to %s", page, target).contains(link.group(2));
				}
			}
		}
	}

	private static List<String> anchors(Path page) throws IOException {
		return HEADING.matcher(Files.readString(page))
			.results()
			.map((heading) -> heading.group(1).toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-'))
			.toList();
	}

	@Test
	void pageOfPropertiesIsComplete() throws IOException {
		Set<String> documented = new TreeSet<>();
		PROPERTIES.matcher(Files.readString(Path.of("../docs/properties.md"))).results().forEach((row) -> {
			String[] names = row.group(1).replace("`", "").split(", ");
			for (String name : names) {
				documented.add(name.startsWith(".") ? names[0].substring(0, names[0].lastIndexOf('.')) + name : name);
			}
		});
		assertThat(documented).isEqualTo(new TreeSet<>(properties().keySet()));
	}

	/** The names of the properties, and their types. */
	@SuppressWarnings("unchecked")
	private static Map<String, String> properties() throws IOException {
		String metadata = Files.readString(Path.of("target/classes/META-INF/spring-configuration-metadata.json"));
		return ((List<Map<String, String>>) JsonParserFactory.getJsonParser().parseMap(metadata).get("properties"))
			.stream()
			.collect(Collectors.toMap((property) -> property.get("name"), (property) -> property.get("type")));
	}

	private static List<Path> pages() throws IOException {
		try (Stream<Path> docs = Files.list(Path.of("../docs"))) {
			return Stream.concat(Stream.of(Path.of("../README.md"), Path.of("../CONTRIBUTING.md")), docs)
				.filter((page) -> page.toString().endsWith(".md"))
				.toList();
		}
	}

	private static List<String> blocks(String language) throws IOException {
		Pattern block = Pattern.compile("(?ms)^```" + language + "\n(.*?)^```$");
		List<String> blocks = new ArrayList<>();
		for (Path page : pages()) {
			boolean runElsewhere = page.endsWith("../README.md")
					|| page.getFileName().toString().matches("(fencing.*|events)[.]md");
			if (!language.equals("java") || !runElsewhere) {
				block.matcher(Files.readString(page)).results().forEach((match) -> blocks.add(match.group(1)));
			}
		}
		assertThat(blocks).isNotEmpty();
		return blocks;
	}

	private static String typeOf(String example) {
		Matcher type = TYPE.matcher(example);
		assertThat(type.find()).as("the example is a complete class: %s", example).isTrue();
		return type.group(1);
	}

}
