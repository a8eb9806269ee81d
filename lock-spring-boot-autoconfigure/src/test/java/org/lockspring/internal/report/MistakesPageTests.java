package org.lockspring.internal.report;

import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.lockspring.testing.Manual;

import static org.assertj.core.api.Assertions.assertThat;

class MistakesPageTests {

	@Test
	void eachRiskHasOneRow() {
		String page = Manual.read(Manual.DOCS.resolve("reference/mistakes.md"));
		assertThat(Pattern.compile("(?m)^\\| `([a-z-]+)` \\|.*\\w").matcher(page).results().map((row) -> row.group(1)))
			.containsExactlyElementsOf(Stream.of(Risk.values()).map(Risk::id).toList());
	}

}
