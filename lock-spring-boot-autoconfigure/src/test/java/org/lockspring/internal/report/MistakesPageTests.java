package org.lockspring.internal.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.lockspring.internal.report.Risk.Topic;
import org.lockspring.testing.Manual;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Generates the tables of reports from {@link Risk}, and compares them with the page.
 * {@code -Ddocs.update=true} writes them there.
 */
class MistakesPageTests {

	private static final Path PAGE = Manual.DOCS.resolve("reference/mistakes.md");

	private static final Pattern TABLE = Pattern.compile("(?m)^\\| id \\| found .*\n(\\|.*\n)*");

	@Test
	void tablesAreCurrent() throws IOException {
		Iterator<Topic> topics = List.of(Topic.values()).iterator();
		String generated = TABLE.matcher(Manual.read(PAGE))
			.replaceAll((table) -> Matcher.quoteReplacement(table(topics.next())));
		if (Boolean.getBoolean("docs.update")) {
			Files.writeString(PAGE, generated);
		}
		assertThat(topics).as("topics without a table").isExhausted();
		assertThat(PAGE).as("to update the page, run this test with -Ddocs.update=true").hasContent(generated);
	}

	/**
	 * {@code lock.on-mistake} does not apply to servers, so their table has no column for
	 * errors.
	 */
	private static String table(Topic topic) {
		boolean mayFail = topic != Topic.SERVERS;
		String header = mayFail ? "| id | found | error |\n| --- | --- | --- |\n" : "| id | found |\n| --- | --- |\n";
		return Stream.of(Risk.values())
			.filter((risk) -> risk.topic() == topic)
			.map((risk) -> "| `" + risk.id() + "` | " + risk.description() + (mayFail ? " | " + risk.error() : "")
					+ " |\n")
			.collect(Collectors.joining("", header, ""));
	}

}
