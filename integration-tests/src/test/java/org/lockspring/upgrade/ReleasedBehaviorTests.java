package org.lockspring.upgrade;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

/**
 * Runs the same programs on the release and on the current library. An application must
 * see no difference.
 */
@Tag("slow")
@Tag("releases")
@UsesServer({ "redis", "h2" })
class ReleasedBehaviorTests {

	/** Fragile combinations, which a short run of the generator would miss. */
	private static final String SELECTED = """
			ONCE TRANSACTIONAL POST_AUTHORIZE: RESULT_DENIED DONE
			TRANSACTION TRANSACTIONAL POST_AUTHORIZE: RESULT_DENIED DONE
			AT_MOST_ONCE SPRING_RETRY: FAILED_ONCE
			ONCE SKIP REPEATING@: DONE DONE
			MONO EFFICIENCY PRE_AUTHORIZE BEFORE@: DONE
			ONCE POST_AUTHORIZE AROUND@: RESULT_DENIED DONE
			TRANSACTION TRANSACTIONAL CACHE_PUT: OVERTAKEN
			ONCE SKIP AFTER_RETURNING@: DONE DONE DONE
			ONCE SWALLOWING@: DONE DONE
			JPA_IDLE_INTERCEPTOR TRANSACTIONAL: STALE
			JDBC CLOSED_ON_DESTROY: DONE
			REDIS EFFICIENCY CLOSED_ON_DESTROY: DONE
			ONCE SKIP CIRCUIT_BREAKER: DONE DONE
			ONCE SKIP TENANT@0 NESTING@ AROUND@: DONE DONE
			ONCE SKIP EACH_TENANT@0: FAILED DONE DONE
			TRANSACTION ONCE SKIP TIMED AROUND@: DONE+BUSY DONE DONE DONE+BUSY
			ONCE VALIDATED AROUND@: DONE INVALID DONE
			""";

	private static final long SEED = Repetitions.seed("upgrade.seed", 1);

	private final List<SmallProgram> generated = SmallPrograms.generate(SEED,
			Repetitions.count("upgrade.programs", 10, 100));

	private final List<SmallProgram> programs = Stream
		.concat(SELECTED.lines().map(SmallProgram::parse), this.generated.stream())
		.toList();

	@TempDir
	private Path folder;

	@Test
	@Timeout(value = 1, unit = TimeUnit.DAYS) // each program has its own limit
	void programsBehaveAsOnTheRelease(TestReporter progress) throws IOException {
		Files.write(this.folder.resolve("programs"), this.programs.stream().map(SmallProgram::toString).toList());
		Path classes = Release.compile(sources());
		try (RedisServer redis = RedisServer.start();
				TestJvm old = start(classes, Release.jar(), "old", redis);
				TestJvm current = start(classes, Release.CURRENT, "current", redis)) {
			List<List<Map<String, String>>> expected = awaitSteps(old, "old", progress);
			List<List<Map<String, String>>> actual = awaitSteps(current, "current", progress);
			assertThat(expected.stream().flatMap(List::stream).filter((step) -> step.containsKey("result")))
				.as("most programs start")
				.hasSizeGreaterThan(3 * this.generated.size());
			assertSoftly((softly) -> IntStream.range(0, this.programs.size())
				.forEach((i) -> softly.assertThat(actual.get(i))
					.as("seed %d: %s", SEED, this.programs.get(i))
					.containsExactlyElementsOf(expected.get(i))));
		}
	}

	private List<Path> sources() throws IOException {
		List<Path> sources = new ArrayList<>(
				Stream.of(SmallRun.class, SmallApplication.class, Deposits.class).map(Release::source).toList());
		for (int i = 0; i < this.programs.size(); i++) {
			sources.add(Files.writeString(this.folder.resolve("Job" + i + ".java"),
					this.programs.get(i).source("Job" + i)));
		}
		return sources;
	}

	private TestJvm start(Path classes, Path library, String results, RedisServer redis) {
		return TestJvm.startUnverified(Release.classPath(classes, library), SmallRun.class,
				List.of(this.folder.resolve("programs").toString(), this.folder.resolve(results).toString(),
						String.valueOf(redis.port())));
	}

	/** Return what each program has seen in each of its steps. */
	private List<List<Map<String, String>>> awaitSteps(TestJvm jvm, String results, TestReporter progress) {
		for (int i = 1; i <= this.programs.size(); i++) {
			jvm.awaitOutput("PROGRAM " + i + " RAN");
			progress.publishEntry("program " + i);
		}
		jvm.awaitOutput("ALL RAN");
		return JsonMapper.shared().readValue(this.folder.resolve(results), new TypeReference<>() {
		});
	}

}
