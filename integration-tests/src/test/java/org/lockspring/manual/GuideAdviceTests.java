package org.lockspring.manual;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.testing.Manual;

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

	private static List<String> find(String pattern, String text) {
		return Pattern.compile(pattern).matcher(text).results().map((MatchResult match) -> match.group(1)).toList();
	}

}
