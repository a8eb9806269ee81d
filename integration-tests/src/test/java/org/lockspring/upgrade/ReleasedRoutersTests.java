package org.lockspring.upgrade;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/** Instances exclude each other only if their entries are in the same schema. */
@Tag("slow")
@Tag("releases")
@UsesServer("h2")
class ReleasedRoutersTests {

	/** The schemas by default, and with {@code lock.fencing.jdbc.auto-commit=true}. */
	private static final List<String> SCHEMAS = List.of("SEEN alone: public north", "SEEN lazy: public north");

	@Test
	void locksOfAFinalRouterStayInTheirSchema() throws IOException {
		Path classes = Release.compile(List.of(Release.source(RouterProgram.class)));
		try (TestJvm old = start(classes, Release.jar()); TestJvm current = start(classes, Release.CURRENT)) {
			assertThat(results(old)).as("the release").isEqualTo(SCHEMAS);
			assertThat(results(current)).as("the current library").isEqualTo(SCHEMAS);
		}
	}

	private static TestJvm start(Path classes, Path library) {
		return TestJvm.startUnverified(Release.classPath(classes, library), RouterProgram.class, List.of());
	}

	private static List<String> results(TestJvm jvm) {
		jvm.awaitOutput("ALL RAN");
		return jvm.output().lines().filter((line) -> line.startsWith("SEEN ")).toList();
	}

}
