package org.lockspring.manual;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

import org.junit.jupiter.api.Test;
import org.lockspring.autoconfigure.internal.condition.LockBackendType;
import org.lockspring.testing.Manual;

import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Generates the table of properties from the configuration metadata, and compares it with
 * the page. {@code -Ddocs.update=true} writes it there.
 */
class PropertiesPageTests {

	private static final Path PAGE = Manual.DOCS.resolve("reference/properties.md");

	private static final String HEADER = "| property | default | description |\n| --- | --- | --- |\n";

	@Test
	void tableIsCurrent() throws IOException {
		String page = Manual.read(PAGE);
		String generated = page.substring(0, page.indexOf(HEADER)) + table();
		if (Boolean.getBoolean("docs.update")) {
			Files.writeString(PAGE, generated);
		}
		assertThat(PAGE).as("to update the page, run this test with -Ddocs.update=true").hasContent(generated);
	}

	@Test
	void everyPropertyHasADescription() {
		assertThat(Manual.properties()).isNotEmpty()
			.allSatisfy((property) -> assertThat(property).containsKey("description"));
	}

	@Test
	void everyPropertyIsAlsoNamedWhereItIsNeeded() {
		String pages = Manual.files(Manual.DOCS, ".md")
			.stream()
			.filter((page) -> !page.equals(PAGE) && !page.startsWith(Manual.DOCS.resolve("internals")))
			.map(Manual::read)
			.collect(Collectors.joining());
		assertThat(Manual.properties()).map(PropertiesPageTests::name)
			.filteredOn((name) -> !pages.contains(name))
			.isEmpty();
	}

	/**
	 * The general properties, such as {@code lock.ttl}, precede the groups. Properties
	 * with the same default and description share a row.
	 */
	private static String table() {
		return Manual.properties()
			.stream()
			.sorted(Comparator.comparing(PropertiesPageTests::isInGroup).thenComparing(PropertiesPageTests::name))
			.collect(Collectors.groupingBy(PropertiesPageTests::cells, LinkedHashMap::new,
					Collectors.mapping(PropertiesPageTests::name, Collectors.joining("`, `", "| `", "` "))))
			.entrySet()
			.stream()
			.map((row) -> row.getValue() + row.getKey())
			.collect(Collectors.joining("", HEADER, ""));
	}

	private static boolean isInGroup(Map<String, Object> property) {
		return name(property).indexOf('.') != name(property).lastIndexOf('.');
	}

	private static String name(Map<String, Object> property) {
		return (String) property.get("name");
	}

	private static String cells(Map<String, Object> property) {
		String typeName = ((String) property.get("type")).replaceAll("<.*", "");
		Class<?> type = ClassUtils.resolveClassName(typeName, null);
		String value = String.valueOf(property.getOrDefault("defaultValue", ""));
		// Javadoc for an IDE has no markup, and quotes code instead
		String description = ((String) property.get("description")).replaceAll("(?<!\\w)'([^' ]+)'", "`$1`");
		if (type.isEnum()) {
			value = canonical(value);
			description += Arrays.stream(type.getEnumConstants())
				.filter((constant) -> isAllowed(property, constant))
				.map((constant) -> canonical(((Enum<?>) constant).name()))
				.collect(Collectors.joining("`, `", " Values: `", "`."));
		}
		return "| %s | %s |\n".formatted(value.isEmpty() ? "-" : "`" + value + "`", description);
	}

	/** Both modes share one enum, but only CORRECTNESS can lock in a transaction. */
	private static boolean isAllowed(Map<String, Object> property, Object constant) {
		return !(name(property).equals("lock.efficiency.backend") && LockBackendType.TRANSACTION.equals(constant));
	}

	private static String canonical(String constant) {
		return constant.toLowerCase(Locale.ROOT).replace('_', '-');
	}

}
