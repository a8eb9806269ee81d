package org.lockspring.annotation;

import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.annotation.internal.method.LockDeclarations;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Classes whose methods need no search for annotations.
 */
class LockDeclarationsTests {

	@ParameterizedTest
	@ValueSource(classes = { Object.class, List.class, Plain.class, LockDeclarationsTests.class })
	void classesWithoutAnAnnotationAreRuledOut(Class<?> type) {
		assertThat(LockDeclarations.mayContain(type)).isFalse();
	}

	@ParameterizedTest
	@ValueSource(
			classes = { OnPrivateMethod.class, Extending.class, Implementing.class, Repeating.class, Composed.class })
	void classesThatMayInheritAnAnnotationAreCandidates(Class<?> type) {
		assertThat(LockDeclarations.mayContain(type)).isTrue();
	}

	@Test
	void annotationOfASubclassDoesNotAffectItsSuperclass() {
		assertThat(LockDeclarations.mayContain(Annotated.class)).isTrue();
		assertThat(LockDeclarations.mayContain(Plain.class)).isFalse();
	}

	static class Plain {

		@Deprecated
		void run() {
		}

	}

	@DistributedLock("x")
	static class Annotated extends Plain {

	}

	static class OnPrivateMethod {

		@DistributedLock("x")
		private void run() {
		}

	}

	static class Extending extends OnPrivateMethod {

	}

	interface Api {

		@DistributedLock("x")
		void run();

	}

	interface WiderApi extends Api {

	}

	abstract static class Implementing implements WiderApi {

	}

	static class Repeating {

		@DistributedLock("x")
		@DistributedLock("y")
		void run() {
		}

	}

	static class Composed {

		@LockLookupTests.NightlyJob(key = "x")
		void run() {
		}

	}

}
