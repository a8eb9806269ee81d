package org.lockspring;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** The jar {@code backend-contract} has only the test classes that the pom lists. */
@Tag("extended")
class BackendContractJarTests {

	private static final Path CLASSES = Path.of("target/test-classes");

	@Test
	void contractNeedsNoOtherTestClassAndOnlyTheDocumentedLibraries() throws IOException {
		List<Path> packaged = Pattern.compile("<include>(.+[.]class)</include>")
			.matcher(Files.readString(Path.of("pom.xml")))
			.results()
			.map((include) -> CLASSES.resolve(include.group(1)))
			.toList();
		assertThat(packaged).contains(file(LockBackendContract.class.getName())).allMatch(Files::exists);
		assertThat(new ClassFileImporter().importPaths(packaged)
			.stream()
			.flatMap((type) -> type.getDirectDependenciesFromSelf().stream())
			.map((dependency) -> dependency.getTargetClass().getBaseComponentType().getName())
			.distinct())
			.allMatch((name) -> name.matches("(java|org[.](lockspring|junit|assertj|awaitility|jspecify))[.].*"))
			.allMatch((name) -> !Files.exists(file(name)) || packaged.contains(file(name)));
	}

	private static Path file(String type) {
		return CLASSES.resolve(type.replace('.', '/') + ".class");
	}

}
