package org.lockspring.versions;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import javax.tools.ToolProvider;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lockspring.testing.Manual;

import org.springframework.boot.SpringBootVersion;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

/**
 * Compiles the manual's classes with the replacements that it lists for Spring Boot 3.
 */
@Tag("extended")
class ExamplesOnSpringBoot3Tests {

	private static final Pattern EXAMPLE = Pattern.compile("(?ms)^```java\n(import .*?)^```$");

	private static final Pattern REPLACEMENT = Pattern.compile("(?m)^\\| `([^`]+)` \\| `([^`]+)`");

	@Test
	void examplesCompileAfterTheReplacements(@TempDir Path folder) throws IOException {
		assumeThat(SpringBootVersion.getVersion()).as("needs Spring Boot 3").startsWith("3.");
		// .ci/spring-boot links to the folder
		Path docs = Path.of("../docs").toRealPath();
		List<MatchResult> replacements = find(REPLACEMENT, docs.resolve("reference/spring-boot.md"));
		List<String> sources = new ArrayList<>();
		List<Path> pages = new ArrayList<>(Manual.files(docs, ".md"));
		pages.add(docs.resolveSibling("README.md"));
		for (Path page : pages) {
			for (MatchResult example : find(EXAMPLE, page)) {
				String source = example.group(1);
				for (MatchResult replacement : replacements) {
					source = source.replace(replacement.group(1), replacement.group(2));
				}
				// The page refers to another example in place of this one
				if (!source.contains("LockRetryPredicate")) {
					String name = "example" + sources.size();
					String scope = page.endsWith("events.md") ? name : "example";
					sources.add(Files.writeString(folder.resolve(name + ".java"), "package " + scope + "; " + source)
						.toString());
				}
			}
		}
		assertThat(sources).isNotEmpty();
		sources.addAll(List.of("-proc:none", "-d", folder.toString()));
		ByteArrayOutputStream errors = new ByteArrayOutputStream();
		int status = ToolProvider.getSystemJavaCompiler().run(null, null, errors, sources.toArray(String[]::new));
		assertThat(status).as("%s", errors).isZero();
	}

	private static List<MatchResult> find(Pattern pattern, Path page) {
		return pattern.matcher(Manual.read(page)).results().toList();
	}

}
