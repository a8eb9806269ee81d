package org.lockspring.upgrade;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.tools.ToolProvider;

import org.lockspring.LockRequest;

import org.springframework.core.io.ClassPathResource;
import org.springframework.util.function.ThrowingSupplier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

/** The commit in {@code .ci/last-release}, and programs that are compiled against it. */
final class Release {

	/** The classes of the library under test. */
	static final Path CURRENT = Path
		.of(URI.create(LockRequest.class.getProtectionDomain().getCodeSource().getLocation().toString()));

	private Release() {
	}

	static Path jar() {
		Path jar = Path.of("../target/releases", lines("last-release").get(0), "lock-spring-boot-autoconfigure.jar")
			.toAbsolutePath();
		assertThat(jar).as("the jar that .ci/build-last-release builds").exists();
		return jar;
	}

	/** Return the lines of a list in {@code .ci}, without its comments. */
	static List<String> lines(String list) {
		return ThrowingSupplier.of(() -> Files.readAllLines(Path.of("../.ci", list)))
			.get()
			.stream()
			.filter((line) -> !line.isBlank() && !line.startsWith("#"))
			.toList();
	}

	static Path source(Class<?> program) {
		return Path.of("src/test/java", program.getName().replace('.', '/') + ".java");
	}

	/** Compile against the release, and return the folder of the classes. */
	static Path compile(List<Path> sources) throws IOException {
		Path classes = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "programs");
		List<String> arguments = new ArrayList<>(
				List.of("-proc:none", "-parameters", "-cp", classPath(classes, jar()), "-d", classes.toString()));
		sources.forEach((source) -> arguments.add(source.toString()));
		ByteArrayOutputStream errors = new ByteArrayOutputStream();
		int status = ToolProvider.getSystemJavaCompiler().run(null, null, errors, arguments.toArray(String[]::new));
		assertThat(status).as("%s", errors).isZero();
		return classes;
	}

	/**
	 * Return the class path for {@linkplain #compile compiled} programs.
	 * @param library {@link #jar()} or {@link #CURRENT}
	 */
	static String classPath(Path classes, Path library) {
		List<Path> entries = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
			.map(Path::of)
			.toList();
		assertThat(entries).contains(CURRENT);
		return Stream.concat(Stream.of(classes), entries.stream())
			.map((entry) -> (entry.equals(CURRENT) ? library : entry).toString())
			.collect(Collectors.joining(File.pathSeparator));
	}

	/** Return a file of a jar, or of a folder with classes. */
	static String read(Path library, String file) throws IOException {
		try (URLClassLoader loader = new URLClassLoader(new URL[] { library.toUri().toURL() }, null)) {
			return new ClassPathResource(file, loader).getContentAsString(StandardCharsets.UTF_8);
		}
	}

}
