package org.lockspring.testing;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.springframework.util.function.ThrowingSupplier;

/**
 * The class data archive that {@code .ci/archive-classes} builds from the jars of the
 * tests. It holds no class of this project, so it cannot hide a change.
 */
final class ClassArchive {

	private static final Path FOLDER = Path.of("../target/class-archive", String.valueOf(Runtime.version().feature()))
		.toAbsolutePath();

	private ClassArchive() {
	}

	/** Return the JVM's options for a class path, with the archive if that fits. */
	static List<String> options(String classPath) {
		Path archive = FOLDER.resolve("classes.jsa");
		if (Files.exists(archive)) {
			List<String> archived = entries(ThrowingSupplier.of(() -> Files.readString(FOLDER.resolve("jars"))).get());
			List<String> wanted = entries(classPath);
			if (wanted.containsAll(archived)) {
				// The JVM ignores an archive unless the class path begins with its jars
				return List.of("-XX:SharedArchiveFile=" + archive, "-cp",
						Stream.concat(archived.stream(), wanted.stream())
							.distinct()
							.collect(Collectors.joining(File.pathSeparator)));
			}
		}
		return List.of("-cp", classPath);
	}

	private static List<String> entries(String classPath) {
		return List.of(classPath.split(File.pathSeparator));
	}

}
