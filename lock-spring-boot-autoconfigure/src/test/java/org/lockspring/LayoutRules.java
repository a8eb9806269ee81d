package org.lockspring;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import org.lockspring.testing.Manual;

import org.springframework.boot.autoconfigure.AutoConfiguration;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

/**
 * The part of {@link ArchitectureTests} that gives each feature one folder, with its own
 * {@code internal}. The rows are those of the table on the architecture page.
 */
final class LayoutRules {

	private static final String ROOT = "org.lockspring";

	private static final Pattern ROW = Pattern.compile("(?m)^\\| (\\d) \\| (`[^|]+) \\|");

	/** A feature's public types and its internals may know each other. */
	@ArchTest
	static final ArchRule internalPackagesHaveNoCycles = slices().matching(ROOT + ".(**)")
		.should()
		.beFreeOfCycles()
		.ignoreDependency(DescribedPredicate.describe("is not internal", (JavaClass type) -> !isInternal(type)),
				DescribedPredicate.alwaysTrue());

	private LayoutRules() {
	}

	@ArchTest
	static void aFeatureImportsOnlyFromLowerRows(JavaClasses mainCode) {
		Map<String, Integer> rows = rows();
		assertThat(rows.keySet()).as("the features in the table")
			.isEqualTo(mainCode.stream().map(LayoutRules::feature).collect(Collectors.toSet()));
		assertThat(mainCode.stream()
			.flatMap((type) -> type.getDirectDependenciesFromSelf().stream())
			.filter((dependency) -> dependency.getTargetClass().getPackageName().startsWith(ROOT))
			.filter((dependency) -> {
				String user = feature(dependency.getOriginClass());
				String used = feature(dependency.getTargetClass());
				return !user.equals(used) && rows.get(user) <= rows.get(used);
			})).isEmpty();
	}

	@ArchTest
	static void noPublicMemberNamesAnInternalType(JavaClasses mainCode) {
		assertThat(api(mainCode).flatMap(LayoutRules::exposedMembers)
			.filter((member) -> signature(member).anyMatch(LayoutRules::isInternal))
			.map(JavaMember::getFullName)).isEmpty();
	}

	@ArchTest
	static void aPublicTypeIsNeededByTheManualOrBySpring(JavaClasses mainCode) {
		Set<String> words = Manual.pages()
			.stream()
			.filter((page) -> !page.startsWith(Manual.DOCS.resolve("internals")) && !page.endsWith("CHANGELOG.md"))
			.flatMap((page) -> Pattern.compile("[A-Z]\\w+").matcher(Manual.read(page)).results())
			.map(MatchResult::group)
			.collect(Collectors.toSet());
		// Kotlin's extensions are known by the names of their functions
		Deque<JavaClass> next = api(mainCode)
			.filter((type) -> type.isTopLevelClass()
					&& (words.contains(type.getSimpleName()) || type.isAnnotatedWith(AutoConfiguration.class)
							|| isBridge(type) || type.isAnnotatedWith("kotlin.Metadata")))
			.collect(Collectors.toCollection(ArrayDeque::new));
		Set<JavaClass> needed = new HashSet<>();
		while (!next.isEmpty()) {
			JavaClass type = next.remove();
			if (type.getPackageName().startsWith(ROOT) && needed.add(type)) {
				exposedMembers(type).flatMap(LayoutRules::signature).forEach(next::add);
				next.addAll(type.getAllClassesSelfIsAssignableTo());
			}
		}
		assertThat(api(mainCode).filter((type) -> type.isTopLevelClass() && !needed.contains(type))
			.map(JavaClass::getName)).as("types to hide or to document").isEmpty();
	}

	/**
	 * Through such a type, the auto-configuration reaches what an API type keeps hidden.
	 */
	private static boolean isBridge(JavaClass type) {
		return type.getDirectDependenciesToSelf()
			.stream()
			.anyMatch((dependency) -> feature(dependency.getOriginClass()).equals("autoconfigure"))
				&& type.getMethodCallsFromSelf()
					.stream()
					.filter((call) -> call.getTargetOwner().isTopLevelClass()
							&& ArchitectureTests.isReachable(call.getTargetOwner())
							&& !call.getTargetOwner().equals(type)
							&& call.getTargetOwner().getPackage().equals(type.getPackage()))
					.flatMap((call) -> call.getTarget().resolveMember().stream())
					.anyMatch((method) -> !method.getModifiers().contains(JavaModifier.PUBLIC));
	}

	private static Map<String, Integer> rows() {
		Map<String, Integer> rows = new HashMap<>();
		ROW.matcher(Manual.read(Manual.DOCS.resolve("internals/architecture.md")).split("## Layout\n", 2)[1]
			.split("\n## ", 2)[0])
			.results()
			.forEach((row) -> Pattern.compile("`([a-z0-9.]+)`")
				.matcher(row.group(2))
				.results()
				.forEach((name) -> rows.put(name.group(1), Integer.valueOf(row.group(1)))));
		return rows;
	}

	/** The root package is a feature too, and has its own {@code internal}. */
	private static String feature(JavaClass type) {
		List<String> path = List.of(type.getPackageName().split("[.]", 4));
		return (path.size() == 2 || path.get(2).equals("internal")) ? ROOT : path.get(2);
	}

	private static Stream<JavaClass> api(JavaClasses mainCode) {
		return mainCode.stream().filter((type) -> ArchitectureTests.isReachable(type) && !isInternal(type));
	}

	/** An inherited member counts too. */
	private static Stream<JavaMember> exposedMembers(JavaClass type) {
		return type.getAllMembers()
			.stream()
			.filter((member) -> member.getOwner().equals(type) || !member.getName().equals("<init>"))
			.filter((member) -> Stream.of(JavaModifier.PUBLIC, JavaModifier.PROTECTED)
				.anyMatch(member.getModifiers()::contains));
	}

	private static Stream<JavaClass> signature(JavaMember member) {
		return Stream.concat(member.getAllInvolvedRawTypes().stream(),
				(member instanceof JavaCodeUnit unit) ? unit.getExceptionTypes().stream() : Stream.empty());
	}

	private static boolean isInternal(JavaClass type) {
		return type.getPackageName().matches("org[.]lockspring.*[.]internal([.].*)?");
	}

}
