package org.lockspring.testing;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** A test or a program that hangs fails, and says where. */
@Tag("slow")
class HangTests {

	@Test
	void programThatHangsShowsItsThreads() {
		try (TestJvm program = TestJvm.start(Hanging.class)) {
			program.awaitOutput("IN THE TEST");
			assertThatIllegalStateException().isThrownBy(() -> program.await(Duration.ofMillis(1), () -> false))
				.withMessageContainingAll("\"main\"", "Hanging.waitsForEver(", "IN THE TEST");
		}
	}

	@Test
	void testThatIgnoresTheInterruptEndsItsJvm() {
		try (TestJvm tests = TestJvm.start(null, List.of("-D" + Timeout.DEFAULT_TIMEOUT_PROPERTY_NAME + "=10"),
				Hanging.class, List.of())) {
			tests.awaitEnd();
			assertThat(tests.output())
				.containsPattern("FAILED: this test hangs: .*waitsForEver.*\\s+at .*Hanging.waitsForEver\\(");
		}
	}

	@Disabled(Samples.REASON)
	static class Hanging {

		public static void main(String[] arguments) {
			Samples.run(Hanging.class, new HangListener());
		}

		@Test
		void waitsForEver() {
			System.out.println("IN THE TEST");
			new CompletableFuture<>().join();
		}

	}

}
