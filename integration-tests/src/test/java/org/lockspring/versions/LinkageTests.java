package org.lockspring.versions;

import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.testing.Manual;

import org.springframework.asm.ClassWriter;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.boot.SpringBootVersion;
import org.springframework.util.ClassUtils;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Everything that the library refers to exists in the Spring Boot on the class path.
 * {@code .ci/spring-boot} runs this with other versions, and adds the module for Spring
 * Boot 3.
 */
@Tag("extended")
class LinkageTests {

	private static final Path CLASSES = Manual.LIBRARY.resolve("target/classes");

	private static final String VERSION = SpringBootVersion.getVersion();

	/** The types with supertypes of Spring Boot 4, and what provides them. */
	private static final String NEEDS_BOOT_4 = "autoconfigure/internal/boot4/.*|LockRetryPredicate"
			+ "|actuate/LockHealthIndicator|integration/.*";

	private static final String NEEDS_BOOT_3 = "boot3/.*";

	private static final String NEEDS_BOOT_3_5 = "boot3/internal/HttpClientConfiguration.Reactive";

	/** Classes that this version never loads, so that no other class may use them. */
	private static final Predicate<String> NOT_LOADED = Pattern
		.compile("org/lockspring/(%s)".formatted(!VERSION.startsWith("3.") ? NEEDS_BOOT_3
				: VERSION.startsWith("3.4.") ? NEEDS_BOOT_4 + "|" + NEEDS_BOOT_3_5 : NEEDS_BOOT_4))
		.asMatchPredicate();

	/**
	 * References that do not resolve, and that the versions with this prefix never reach.
	 */
	private static final Map<String, List<String>> NOT_REACHED = Map.of("3.4.", List.of(
			// Behind a test of the version
			".*/LockServiceConnections.* -> .*[.]getSslBundle .*",
			// The JVM ignores a missing annotation
			".*/package-info -> org/jspecify/annotations/NullMarked"));

	private final ClassLoader classPath = getClass().getClassLoader();

	@Test
	void everyReferenceResolves() throws IOException {
		Linkage linkage = new Linkage(this.classPath, NOT_LOADED);
		assertThat(libraryClasses().stream()
			.filter(NOT_LOADED.negate())
			.flatMap((name) -> linkage.brokenReferences(name).stream().map((target) -> name + " -> " + target))
			.filter((reference) -> !isNotReached(reference))).as("on Spring Boot " + VERSION).isEmpty();
	}

	/**
	 * Spring ignores an unknown class in a condition, and in the order of configurations.
	 */
	@Test
	void everyNamedClassOfSpringBootExistsUnderOneOfItsNames() throws IOException {
		Pattern named = Pattern.compile("org[.]springframework[.]boot[.][a-z0-9.]+[.](?:Data(?=Redis))?([A-Z]\\w+)");
		MultiValueMap<String, String> alternatives = new LinkedMultiValueMap<>();
		// Those for older versions name a class that has to be absent
		for (String user : libraryClasses().stream()
			.filter(NOT_LOADED.or((name) -> name.matches(".*(/Boot34.*|OnSpringBoot3)")).negate())
			.toList()) {
			String outermost = user.split("[$]", 2)[0];
			named.matcher(Files.readString(CLASSES.resolve(user + ".class"), StandardCharsets.ISO_8859_1))
				.results()
				.forEach((name) -> alternatives.add(outermost + " " + name.group(1), name.group()));
		}
		// Its auto-configuration would disturb other tests, so only 'link' adds that
		// module
		if (!ClassUtils.isPresent("org.springframework.boot.r2dbc.ConnectionFactoryBuilder", this.classPath)) {
			alternatives.keySet().removeIf((user) -> user.contains(" R2dbc"));
		}
		// The same holds for the MongoDB module of Spring Boot 4, which nothing adds
		alternatives.keySet()
			.removeIf((user) -> user.contains(" DataMongo")
					|| (!VERSION.startsWith("3.") && user.contains(" MongoData")));
		// Spring Boot 4 has no @MockBean
		alternatives.keySet().removeIf((user) -> user.endsWith(" MockitoBeans") && !VERSION.startsWith("3."));
		assertThat(alternatives).hasSizeGreaterThan(5)
			.allSatisfy((user, names) -> assertThat(names).as(user)
				.anyMatch((name) -> ClassUtils.isPresent(name, this.classPath)));
	}

	@Test
	void findsPlantedReferences() {
		ClassWriter planted = new ClassWriter(0);
		planted.visit(Opcodes.V17, Opcodes.ACC_PUBLIC, "Planted", null, "java/lang/Object",
				new String[] { "java/lang/Runnable" });
		planted.visitAnnotation("Ljava/lang/Deprecated;", true).visit("until", "1");
		MethodVisitor code = planted.visitMethod(Opcodes.ACC_PUBLIC, "call", "(Lno/Parameter;)V", null, null);
		code.visitMethodInsn(Opcodes.INVOKEVIRTUAL, "java/lang/String", "length", "()I", false);
		code.visitMethodInsn(Opcodes.INVOKEVIRTUAL, "java/lang/String", "length", "()J", false);
		code.visitMethodInsn(Opcodes.INVOKEVIRTUAL, "java/util/List", "size", "()I", false);
		code.visitMethodInsn(Opcodes.INVOKEVIRTUAL, "java/util/ArrayList", "removeRange", "(II)V", false);
		code.visitFieldInsn(Opcodes.GETSTATIC, "java/lang/System", "none", "I");
		code.visitTypeInsn(Opcodes.CHECKCAST, "java/util/Set");
		planted.newClass("org/springframework/aop/config/AopConfigUtils");
		ClassLoader loader = new ClassLoader(this.classPath) {

			@Override
			public InputStream getResourceAsStream(String name) {
				return name.equals("Planted.class") ? new ByteArrayInputStream(planted.toByteArray())
						: super.getResourceAsStream(name);
			}

		};
		assertThat(new Linkage(loader, "java/util/Set"::equals).brokenReferences("Planted")).containsExactlyInAnyOrder(
				"does not implement run ()V", "java/lang/Deprecated.until", "no/Parameter",
				"java/lang/String.length ()J", "java/util/List as a class", "java/util/ArrayList.removeRange (II)V",
				"java/lang/System.none I", "a constant of org/springframework/aop/config/AopConfigUtils",
				"java/util/Set");
	}

	private static boolean isNotReached(String reference) {
		return NOT_REACHED.entrySet()
			.stream()
			.anyMatch((entry) -> VERSION.startsWith(entry.getKey())
					&& entry.getValue().stream().anyMatch(reference::matches));
	}

	private static List<String> libraryClasses() throws IOException {
		try (Stream<Path> files = Files.walk(CLASSES)) {
			List<String> names = files
				.map((file) -> CLASSES.relativize(file).toString().replace(File.separatorChar, '/'))
				.filter((file) -> file.endsWith(".class"))
				.map(StringUtils::stripFilenameExtension)
				.toList();
			assertThat(names).contains("org/lockspring/core/LockTemplate");
			return names;
		}
	}

}
