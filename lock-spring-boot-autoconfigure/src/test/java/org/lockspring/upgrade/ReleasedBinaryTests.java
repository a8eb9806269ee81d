package org.lockspring.upgrade;

import java.nio.file.Path;
import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;
import org.lockspring.testing.TestJvm;

import static org.assertj.core.api.Assertions.assertThat;

/** Class files that were compiled against the first release. */
@Tag("slow")
@Tag("releases")
class ReleasedBinaryTests {

	@Test
	void passOnTheirOwnRelease() {
		assertPassOn(Release.FIRST.jar());
	}

	@Test
	void passOnTheCurrentLibrary() {
		assertPassOn(Release.CURRENT);
	}

	private static void assertPassOn(Path library) {
		try (TestJvm jvm = Release.FIRST.start(library, Program.class, List.of())) {
			jvm.awaitEnd();
			assertThat(jvm.output()).containsPattern("(?m)^[1-9]\\d* passed and 0 failed$");
		}
	}

	static class Program {

		public static void main(String[] arguments) {
			SummaryGeneratingListener listener = new SummaryGeneratingListener();
			LauncherFactory.create()
				.execute(LauncherDiscoveryRequestBuilder.request()
					.selectors(DiscoverySelectors.selectClass(FirstReleaseApiTests.class))
					.build(), listener);
			TestExecutionSummary summary = listener.getSummary();
			summary.getFailures().forEach((failure) -> failure.getException().printStackTrace());
			System.out.printf("%d passed and %d failed%n", summary.getTestsSucceededCount(),
					summary.getTotalFailureCount());
			System.exit(0);
		}

	}

}
