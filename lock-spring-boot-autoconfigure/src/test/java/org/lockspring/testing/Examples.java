package org.lockspring.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import static org.assertj.core.api.Assertions.assertThat;

/** Compares the examples of the manual with the code that a test runs. */
public final class Examples {

	private static final Pattern EXAMPLE = Pattern.compile("```java\n([^`]+)```");

	private Examples() {
	}

	/**
	 * Require that a test class contains the examples of a section, and their imports.
	 */
	public static void requireIn(Class<?> test, String page, String heading) throws IOException {
		String source = code(Files.readString(Path.of("src/test/java", test.getName().replace('.', '/') + ".java")));
		List<String> parts = Stream.of(Files.readString(Path.of("../docs", page)).split("(?m)^## "))
			.filter((section) -> section.startsWith(heading + "\n"))
			.flatMap((section) -> EXAMPLE.matcher(section).results())
			.flatMap((example) -> Stream.of(example.group(1).split("(?m)(?=^import |^@)")))
			.toList();
		assertThat(parts).isNotEmpty().allSatisfy((part) -> assertThat(source).contains(code(part)));
	}

	private static String code(String text) {
		return text.replace("static class", "class").replaceAll("(?m)^\\s*//.*|\\s", "");
	}

}
