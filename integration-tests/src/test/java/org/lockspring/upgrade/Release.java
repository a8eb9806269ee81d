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
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.tools.ToolProvider;

import org.lockspring.LockRequest;
import org.lockspring.testing.Manual;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.TestJvm;

import org.springframework.core.io.ClassPathResource;
import org.springframework.util.function.ThrowingFunction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

/**
 * A commit that counts as released, and the programs that are compiled against its jar.
 */
record Release(int number, String commit) {

	/** The releases in {@code .ci/releases}, oldest first. */
	private static final List<Release> ALL = Manual.read(Path.of("../.ci/releases"))
		.lines()
		.filter((line) -> line.matches("\\d.*"))
		.map((line) -> line.split(" ", 2))
		.map((words) -> new Release(Integer.parseInt(words[0]), words[1]))
		.sorted(Comparator.comparingInt(Release::number))
		.toList();

	static final Release FIRST = ALL.get(0);

	static final Release THIRD = ALL.get(2);

	static final Release FOURTH = ALL.get(3);

	static final Release FIFTH = ALL.get(4);

	/** The classes of the library under test. */
	static final Path CURRENT = Path
		.of(URI.create(LockRequest.class.getProtectionDomain().getCodeSource().getLocation().toString()));

	private static final Map<Release, Path> compiled = new ConcurrentHashMap<>();

	/**
	 * Return the release with this number, and all later ones. Only a full run includes
	 * those between the first and the newest, so that a further release adds no time.
	 */
	static List<Release> since(int number) {
		return ALL.stream()
			.skip(number - 1L)
			.filter((release) -> Repetitions.isFull() || release.number == 1 || release.number == ALL.size())
			.toList();
	}

	/** Return all releases in a full run, and otherwise only the newest one. */
	static List<Release> newestOrAll() {
		return since(Repetitions.isFull() ? 1 : ALL.size());
	}

	private List<Class<?>> programs() {
		return switch (this.number) {
			case 1 -> List.of(LedgerProgram.class);
			case 2, 3 -> List.of(LedgerProgram.class, OnceJobs.class);
			default -> List.of(LedgerProgram.class, OnceJobs.class, NamedEditors.class, SharedReaders.class,
					Submissions.class, StalledDeposits.class, Cleanups.class);
		};
	}

	Path jar() {
		Path jar = Path.of("../target/releases", this.commit + ".jar").toAbsolutePath();
		assertThat(jar).as("the jar that .ci/build-releases builds").exists();
		return jar;
	}

	/**
	 * Start a JVM whose programs are compiled against this release.
	 * @param library {@link #jar()} or {@link #CURRENT}
	 */
	TestJvm start(Path library, Class<?> program, List<String> arguments) {
		Path classes = compiled.computeIfAbsent(this,
				ThrowingFunction.of((release) -> compile(programs().stream().map(Release::source).toList())));
		return start(classes, library, program, arguments);
	}

	/** Start a JVM with {@linkplain #compile compiled} programs. */
	static TestJvm start(Path classes, Path library, Class<?> program, List<String> arguments) {
		String classPath = classes + File.pathSeparator + classPath(library);
		// The ledger starts dozens of times, and the other programs test the linkage
		return (program == LedgerProgram.class) ? TestJvm.startUnverified(classPath, program, arguments)
				: TestJvm.start(classPath, program, arguments);
	}

	static Path source(Class<?> program) {
		return Path.of("src/test/java", program.getName().replace('.', '/') + ".java");
	}

	/** Compile against this release, and return the folder of the classes. */
	Path compile(List<Path> sources) throws IOException {
		Path classes = Files.createTempDirectory(CURRENT.getParent(), "programs-" + this.commit);
		List<String> arguments = new ArrayList<>(
				List.of("-proc:none", "-parameters", "-cp", classPath(jar()), "-d", classes.toString()));
		sources.forEach((source) -> arguments.add(source.toString()));
		ByteArrayOutputStream errors = new ByteArrayOutputStream();
		int status = ToolProvider.getSystemJavaCompiler().run(null, null, errors, arguments.toArray(String[]::new));
		assertThat(status).as("%s", errors).isZero();
		return classes;
	}

	private static String classPath(Path library) {
		List<Path> entries = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
			.map(Path::of)
			.toList();
		assertThat(entries).contains(CURRENT);
		return entries.stream()
			.map((entry) -> (entry.equals(CURRENT) ? library : entry).toString())
			.collect(Collectors.joining(File.pathSeparator));
	}

	/** Return a file of a jar, or of a folder with classes. */
	static String read(Path library, String file) throws IOException {
		try (URLClassLoader loader = new URLClassLoader(new URL[] { library.toUri().toURL() }, null)) {
			return new ClassPathResource(file, loader).getContentAsString(StandardCharsets.UTF_8);
		}
	}

	@Override
	public String toString() {
		return this.commit;
	}

}
