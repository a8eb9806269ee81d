package org.lockspring.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.springframework.boot.json.JsonParserFactory;

/** The pages of the manual, and the metadata that they must agree with. */
public final class Manual {

	public static final Path ROOT = Path.of("..");

	public static final Path DOCS = ROOT.resolve("docs");

	public static final Path LIBRARY = ROOT.resolve("lock-spring-boot-autoconfigure");

	private Manual() {
	}

	public static List<Path> pages() {
		return Stream
			.concat(Stream
				.of("README.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md", "sample-app/README.md",
						"sample-app/bank.md", "sample-app/laboratory.md")
				.map(ROOT::resolve), files(DOCS, ".md").stream())
			.toList();
	}

	/** Return the files at or below a path whose names end with the suffix. */
	public static List<Path> files(Path start, String suffix) {
		try (Stream<Path> paths = Files.walk(start)) {
			return paths.filter((path) -> Files.isRegularFile(path) && path.toString().endsWith(suffix))
				.sorted()
				.toList();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	public static String read(Path file) {
		try {
			return Files.readString(file);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/** Return the README's {@code application.yml}, with the properties for fencing. */
	public static String readmeYaml() {
		return Pattern.compile("(?s)```yaml\n(.*?)```")
			.matcher(read(ROOT.resolve("README.md")))
			.results()
			.map((block) -> block.group(1))
			.collect(Collectors.joining());
	}

	/** Return the entries of Spring Boot's configuration metadata. */
	@SuppressWarnings("unchecked")
	public static List<Map<String, Object>> properties() {
		String metadata = read(LIBRARY.resolve("target/classes/META-INF/spring-configuration-metadata.json"));
		return (List<Map<String, Object>>) JsonParserFactory.getJsonParser().parseMap(metadata).get("properties");
	}

}
