package org.lockspring.sample.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.springframework.core.io.ClassPathResource;

/**
 * The code that the page shows. It is read from the source files, which the build copies
 * beside their classes, so it cannot differ from the code that runs.
 */
final class ShownCode {

	/** An empty line, unless it is inside a method. */
	private static final Pattern BETWEEN_MEMBERS = Pattern.compile("\\R\\R(?!\\t\\t)");

	private static final Pattern ACCOUNTS_CALL = Pattern.compile("this\\.accounts\\.(\\w+)\\(");

	private ShownCode() {
	}

	/**
	 * Return the source of {@link Tasks}, and of the methods of {@link Accounts} that
	 * they call.
	 */
	static String of(String... tasks) {
		List<String> shown = Stream.of(tasks).map((task) -> method(Tasks.class, task)).toList();
		Stream<String> called = shown.stream()
			.flatMap((task) -> ACCOUNTS_CALL.matcher(task).results())
			.map((call) -> method(Accounts.class, call.group(1)))
			.distinct();
		return Stream.concat(shown.stream(), called).collect(Collectors.joining("\n\n"));
	}

	/** Return the source of some methods of a class. */
	static String of(Class<?> type, String... methods) {
		return Stream.of(methods).map((name) -> method(type, name)).collect(Collectors.joining("\n\n"));
	}

	/** Return whether the code contains the declaration of a method. */
	static boolean declares(String code, String method) {
		return code.lines().anyMatch((line) -> line.matches("\\w[\\w ]* " + method + "\\(.*"));
	}

	private static String method(Class<?> type, String name) {
		String file = type.getSimpleName() + ".java";
		try {
			return BETWEEN_MEMBERS
				.splitAsStream(new ClassPathResource(file, type).getContentAsString(StandardCharsets.UTF_8))
				.map((member) -> member.stripIndent().replace("\t", "    "))
				.filter((member) -> declares(member, name))
				.findFirst()
				.orElseThrow(() -> new IllegalArgumentException("%s has no method '%s'".formatted(file, name)));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

}
