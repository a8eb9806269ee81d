package org.lockspring.upgrade;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What aspects see of a refused call, with and without
 * {@code lock.annotation.unwind-aspects}.
 */
@Tag("slow")
@Tag("releases")
@UsesServer("postgresql")
class ReleasedAspectsTests {

	/** Each {@link AspectProgram}, and its events with and without the property. */
	private static final List<String> ROWS = """
			RECEIPT PLAIN THROW  | placed receipt                | placed WorkAlreadyDone!
			RECEIPT PLAIN SKIP   | placed receipt                | placed null
			DENY PLAIN SKIP      | placed Security!              | placed null
			TENANT POLICY SKIP   | placed null                   | LockUnavailable! LockUnavailable!
			ALARM PROXIED THROW  | placed WorkAlreadyDone!       | placed alarm WorkAlreadyDone!
			ALARM BUSY SKIP      | null placed                   | alarm null placed
			ALARM BUSY THROW     | alarm LockNotAcquired! placed | alarm LockNotAcquired! placed
			RETRY BUSY SKIP      | null placed                   | placed null
			MAIL PROXIED SKIP    | mail placed null              | mail placed mail null
			READ PROXIED SKIP    | placed null                   | placed NullPointer!
			MAIL SCHEMAS SKIP    | mail placed null              | mail placed mail null
			READ SCHEMAS SKIP    | placed null                   | placed NullPointer!
			MAIL NEIGHBOR SKIP   | mail placed null              | mail placed null
			""".replaceAll(" +", " ").lines().toList();

	private static final List<String> PROGRAMS = ROWS.stream()
		.map((row) -> row.substring(0, row.indexOf(" |")))
		.toList();

	@Test
	@Timeout(value = 1, unit = TimeUnit.DAYS) // each program has its own limit
	void releaseAndCurrentLibraryHaveTheListedResults(TestReporter progress) throws IOException {
		Path classes = Release.compile(List.of(Release.source(AspectProgram.class)));
		try (TestJvm old = start(classes, Release.jar()); TestJvm current = start(classes, Release.CURRENT)) {
			assertThat(results(old, progress)).as("the release").containsExactlyElementsOf(ROWS);
			assertThat(results(current, progress)).as("the current library").containsExactlyElementsOf(ROWS);
		}
	}

	private static TestJvm start(Path classes, Path library) {
		String database = PostgresServer.freshDatabase().getDatabaseName();
		String url = "jdbc:postgresql://127.0.0.1:%d/%s".formatted(PostgresServer.port(), database);
		return TestJvm.startUnverified(Release.classPath(classes, library), AspectProgram.class,
				Stream.concat(Stream.of(url), PROGRAMS.stream()).toList());
	}

	private static List<String> results(TestJvm jvm, TestReporter progress) {
		for (String program : PROGRAMS) {
			jvm.awaitOutput("SEEN " + program + " |");
			progress.publishEntry(program);
		}
		jvm.awaitOutput("ALL RAN");
		return jvm.output()
			.lines()
			.filter((line) -> line.startsWith("SEEN "))
			.map((line) -> line.substring("SEEN ".length()))
			.toList();
	}

}
