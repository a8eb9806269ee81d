package org.lockspring;

import java.util.List;
import java.util.stream.Stream;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.junit.ArchTest;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The part of {@link ArchitectureTests} that keeps internal types out of the API. Once a
 * released signature names one, it can no longer be moved or removed.
 */
final class InternalTypeRules {

	/** These are released, and have to stay. Never add one. */
	private static final List<String> RELEASED = List.of("LockRuns.runDatabase()", "JdbcRunStore.runDatabase()",
			"RunDatabase$Source.runDatabase()", "JdbcFencingGuard.claimAndCheckCommits(String, FencingToken)",
			"JdbcFencingGuard.waitBeforeBegin()", "JdbcFencingGuard.terminatingFor(Claimant)",
			"CheckingGuard.claimAndCheckCommits(String, FencingToken)", "CheckingGuard.waitBeforeBegin()",
			"CheckingGuard.terminatingFor(Claimant)");

	private InternalTypeRules() {
	}

	@ArchTest
	static void noFurtherPublicMemberNamesAnInternalType(JavaClasses mainCode) {
		assertThat(api(mainCode)
			.flatMap((type) -> type.getAllMembers().stream().filter((member) -> isExposedBy(type, member)))
			.filter((member) -> signature(member).anyMatch(InternalTypeRules::isInternal))
			.map((member) -> member.getFullName().replaceAll("\\b[a-z]\\w*\\.", ""))
			.distinct()).as("public members that name an internal type").containsExactlyInAnyOrderElementsOf(RELEASED);
	}

	@ArchTest
	static void noFurtherPublicTypeExtendsAnInternalOne(JavaClasses mainCode) {
		assertThat(api(mainCode)
			.filter((type) -> type.getAllClassesSelfIsAssignableTo().stream().anyMatch(InternalTypeRules::isInternal))
			.map(JavaClass::getSimpleName)).as("public types with an internal supertype")
			.containsExactlyInAnyOrder("IntegrationLockRegistry", "JdbcFencingGuard", "JdbcRunStore", "LockMistakes",
					"LockRuns", "PersistenceContextRefresh", "ShedLockProvider");
	}

	private static Stream<JavaClass> api(JavaClasses mainCode) {
		return mainCode.stream().filter((type) -> ArchitectureTests.isReachable(type) && !isInternal(type));
	}

	/** An inherited member counts too. */
	private static boolean isExposedBy(JavaClass type, JavaMember member) {
		return (member.getOwner().equals(type) || !member.getName().equals("<init>"))
				&& Stream.of(JavaModifier.PUBLIC, JavaModifier.PROTECTED).anyMatch(member.getModifiers()::contains);
	}

	private static Stream<JavaClass> signature(JavaMember member) {
		return Stream.concat(member.getAllInvolvedRawTypes().stream(),
				(member instanceof JavaCodeUnit unit) ? unit.getExceptionTypes().stream() : Stream.empty());
	}

	private static boolean isInternal(JavaClass type) {
		return type.getName().startsWith("org.lockspring.internal.");
	}

}
