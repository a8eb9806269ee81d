package org.lockspring.manual;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lockspring.testing.Manual;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.DefaultResourceLoader;

import static org.assertj.core.api.Assertions.assertThat;

/** Tests statements of the guide that none of its examples covers. */
@Tag("slow")
class GuideAdviceTests {

	private static final Path GUIDE = Manual.DOCS.resolve("guide");

	@Test
	void symptomsQuoteTheLibrarysMessages() throws IOException {
		String constants = "Connection refused" + constants();
		List<String> quotes = Manual.files(GUIDE, ".md")
			.stream()
			.flatMap((page) -> find("(?s)## If it fails(.*)", Manual.read(page)).stream())
			.flatMap((table) -> find("(?m)^\\|([^|]*)\\|", table).stream())
			.flatMap((symptom) -> find("`([^`]+)`", symptom).stream())
			.filter((quote) -> quote.contains(" "))
			.toList();
		assertThat(quotes).isNotEmpty().filteredOn((quote) -> !constants.contains(quote)).isEmpty();
	}

	@Test
	void failuresQuoteTheLibrarysWarnings() throws IOException {
		String constants = constants();
		List<String> quotes = find("WARN\\s`([^`]+)`", Manual.read(Manual.DOCS.resolve("failures.md")));
		assertThat(quotes).isNotEmpty().filteredOn((quote) -> !constants.contains(quote)).isEmpty();
	}

	private static String constants() throws IOException {
		StringBuilder constants = new StringBuilder();
		for (Path file : Manual.files(Manual.LIBRARY.resolve("target/classes"), ".class")) {
			constants.append(Files.readString(file, StandardCharsets.ISO_8859_1));
		}
		return constants.toString();
	}

	@Test
	void propertiesForTestsDoNotHideThoseOfTheApplication(@TempDir Path main, @TempDir Path test) throws IOException {
		String page = Manual.read(GUIDE.resolve("testing.md"));
		Path file = test.resolve(find("`src/test/resources/([^`]+)`", page).get(0));
		Files.createDirectories(file.getParent());
		Files.writeString(file, find("```properties([^`]+)```", page).get(0));
		Files.writeString(main.resolve("application.properties"),
				"spring.application.name=shop\nlock.efficiency.backend=redis");
		try (URLClassLoader classPath = new URLClassLoader(new URL[] { test.toUri().toURL(), main.toUri().toURL() })) {
			SpringApplication application = new SpringApplication(new DefaultResourceLoader(classPath), Object.class);
			application.setWebApplicationType(WebApplicationType.NONE);
			try (ConfigurableApplicationContext context = application.run()) {
				assertThat(context.getEnvironment().getProperty("spring.application.name")).isEqualTo("shop");
				assertThat(context.getEnvironment().getProperty("lock.efficiency.backend")).isEqualTo("memory");
			}
		}
	}

	private static List<String> find(String pattern, String text) {
		return Pattern.compile(pattern).matcher(text).results().map((MatchResult match) -> match.group(1)).toList();
	}

}
