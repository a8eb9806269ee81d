package org.lockspring.upgrade;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/** {@code lock.annotation.unwind-aspects} chooses between the results of two releases. */
@Tag("slow")
@Tag("releases")
@UsesServer("postgresql")
class ReleasedAspectsTests {

	/** Each {@link AspectProgram}, with its events on the fifth and the sixth release. */
	private static final List<Row> ROWS = """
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
			MAIL NEIGHBOR SKIP   | mail placed null              | mail placed mail null
			""".lines().map((line) -> line.split(" +\\| ", 3)).map((row) -> new Row(row[0], row[1], row[2])).toList();

	static final List<Release> RELEASES = Release.since(5);

	private static String url;

	@BeforeAll
	static void createDatabase() {
		String database = PostgresServer.freshDatabase().getDatabaseName();
		url = "jdbc:postgresql://127.0.0.1:%d/%s".formatted(PostgresServer.port(), database);
	}

	@ParameterizedTest
	@FieldSource("RELEASES")
	void releaseHasTheListedResults(Release release) throws IOException {
		Path classes = release.compile(List.of(Release.source(AspectProgram.class)));
		List<String> arguments = Stream.concat(Stream.of(url), ROWS.stream().map(Row::program)).toList();
		try (TestJvm jvm = Release.start(classes, release.jar(), AspectProgram.class, arguments)) {
			jvm.awaitOutput("ALL RAN");
			assertThat(jvm.output().lines().filter((line) -> line.startsWith("SEEN ")))
				.isEqualTo(ROWS.stream().map((row) -> "SEEN " + row.program() + ": " + row.on(release)).toList());
		}
	}

	@ParameterizedTest
	@FieldSource("ROWS")
	void propertyGivesTheResultOfTheFifthRelease(Row row) {
		assertThat(new AspectProgram(url, row.program()).run("lock.annotation.unwind-aspects=true"))
			.isEqualTo(row.fifth());
	}

	@ParameterizedTest
	@FieldSource("ROWS")
	void defaultIsTheSixthReleaseWithoutItsMistakeAboutNeighbors(Row row) {
		assertThat(new AspectProgram(url, row.program()).run()).isEqualTo(row.seventh());
	}

	record Row(String program, String fifth, String sixth) {

		String seventh() {
			return this.program.contains("NEIGHBOR") ? this.fifth : this.sixth;
		}

		String on(Release release) {
			return switch (release.number()) {
				case 5 -> this.fifth;
				case 6 -> this.sixth;
				default -> seventh();
			};
		}

	}

}
