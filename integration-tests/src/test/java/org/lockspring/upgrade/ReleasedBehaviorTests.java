package org.lockspring.upgrade;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Runs the same programs on the releases since the third and on the current library. Each
 * difference that an application can see needs a {@link Correction}.
 */
@Tag("slow")
@Tag("releases")
@UsesServer({ "redis", "h2" })
class ReleasedBehaviorTests {

	/** Programs that ran on the third release, and whose result the fourth changed. */
	private static final List<String> BROKEN_BY_FOURTH = List.of(
			"ONCE TRANSACTIONAL POST_AUTHORIZE: RESULT_DENIED DONE",
			"TRANSACTION TRANSACTIONAL POST_AUTHORIZE: RESULT_DENIED DONE", "AT_MOST_ONCE SPRING_RETRY: FAILED_ONCE",
			"ONCE SKIP REPEATING@: DONE DONE", "MONO EFFICIENCY PRE_AUTHORIZE BEFORE@: DONE",
			"ONCE POST_AUTHORIZE AROUND@: RESULT_DENIED DONE", "TRANSACTION TRANSACTIONAL CACHE_PUT: OVERTAKEN",
			"ONCE SKIP AFTER_RETURNING@: DONE DONE DONE", "ONCE SWALLOWING@: DONE DONE",
			"JPA_IDLE_INTERCEPTOR TRANSACTIONAL: STALE", "JDBC CLOSED_ON_DESTROY: DONE",
			"REDIS EFFICIENCY CLOSED_ON_DESTROY: DONE");

	/** Programs whose aspects the fifth release ended with an {@link Error}. */
	private static final List<String> BROKEN_BY_FIFTH = List.of("ONCE SKIP CIRCUIT_BREAKER: DONE DONE",
			"ONCE SKIP TENANT@0 NESTING@ AROUND@: DONE DONE", "ONCE SKIP EACH_TENANT@0: FAILED DONE DONE",
			"TRANSACTION ONCE SKIP TIMED AROUND@: DONE+BUSY DONE DONE DONE+BUSY");

	private static final List<Release> RELEASES = Release.since(3);

	private static final long SEED = Repetitions.seed("upgrade.seed", 1);

	private static final List<SmallProgram> programs = new ArrayList<>();

	/** What each program has seen in each step, by the library. */
	private static final Map<Path, List<List<Map<String, String>>>> seen = new HashMap<>();

	@BeforeAll
	@Timeout(value = 1, unit = TimeUnit.DAYS) // each program has its own limit
	static void runPrograms(@TempDir Path folder, TestReporter progress) throws IOException {
		BROKEN_BY_FOURTH.stream().map(SmallProgram::parse).forEach(programs::add);
		BROKEN_BY_FIFTH.stream().map(SmallProgram::parse).forEach(programs::add);
		programs.addAll(SmallPrograms.generate(SEED, Repetitions.count("upgrade.programs", 20, 100)));
		programs.add(SmallProgram.parse("ONCE VALIDATED AROUND@: DONE INVALID DONE"));
		Path list = Files.write(folder.resolve("programs"), programs.stream().map(SmallProgram::toString).toList());
		Path classes = RELEASES.get(0).compile(sources(folder));
		Map<Path, TestJvm> jvms = new HashMap<>();
		try (RedisServer redis = RedisServer.start()) {
			for (Path library : Stream.concat(RELEASES.stream().map(Release::jar), Stream.of(Release.CURRENT))
				.toList()) {
				jvms.put(library, Release.start(classes, library, SmallRun.class,
						List.of(list.toString(), results(folder, library).toString(), String.valueOf(redis.port()))));
			}
			jvms.forEach((library, jvm) -> {
				for (int i = 1; i <= programs.size(); i++) {
					jvm.awaitOutput("PROGRAM " + i + " RAN");
					progress.publishEntry("program " + i);
				}
				jvm.awaitOutput("ALL RAN");
				seen.put(library, JsonMapper.shared().readValue(results(folder, library), new TypeReference<>() {
				}));
			});
		}
		finally {
			jvms.values().forEach(TestJvm::close);
		}
	}

	private static Path results(Path folder, Path library) {
		return folder.resolve(library.getFileName() + ".json");
	}

	private static List<Path> sources(Path folder) throws IOException {
		List<Path> sources = new ArrayList<>(
				Stream.of(SmallRun.class, SmallApplication.class, Deposits.class).map(Release::source).toList());
		for (int i = 0; i < programs.size(); i++) {
			sources.add(Files.writeString(folder.resolve("Job" + i + ".java"), programs.get(i).source("Job" + i)));
		}
		return sources;
	}

	@Test
	void everyDifferenceIsACorrection() {
		List<Difference> differences = IntStream.range(0, programs.size())
			.boxed()
			.flatMap((i) -> RELEASES.stream().flatMap((release) -> compare(i, release, Release.CURRENT)))
			.toList();
		List<Difference> unexplained = differences.stream().filter((each) -> !Correction.explain(each)).toList();
		long calls = seen.get(Release.CURRENT)
			.stream()
			.flatMap(List::stream)
			.filter((step) -> step.containsKey("result"))
			.count();
		System.out.printf("Upgrade: seed %d, %d programs, %d calls, %d differences, %d unexplained%n", SEED,
				programs.size(), calls, differences.size(), unexplained.size());
		unexplained.forEach(System.out::println);
		assertThat(calls).as("most programs start")
			.isGreaterThan(3L * (programs.size() - BROKEN_BY_FOURTH.size() - BROKEN_BY_FIFTH.size()));
		assertThat(unexplained.stream().limit(10)).as("seed %d", SEED).isEmpty();
	}

	/** The corrections must not excuse a real break. */
	@ParameterizedTest
	@FieldSource("BROKEN_BY_FOURTH")
	void breakOfTheFourthReleaseIsFound(String program) {
		assumeTrue(Repetitions.isFull(), "Only a full run has the older releases");
		assertThat(compare(BROKEN_BY_FOURTH.indexOf(program), Release.THIRD, Release.FOURTH.jar()))
			.anyMatch((difference) -> !Correction.explain(difference));
	}

	@ParameterizedTest
	@FieldSource("BROKEN_BY_FIFTH")
	void breakOfTheFifthReleaseIsFound(String program) {
		assumeTrue(Repetitions.isFull(), "Only a full run has the older releases");
		assertThat(compare(programs.indexOf(SmallProgram.parse(program)), Release.FOURTH, Release.FIFTH.jar()))
			.anyMatch((difference) -> !Correction.explain(difference));
	}

	private static Stream<Difference> compare(int program, Release release, Path later) {
		Map<Release, List<Map<String, String>>> released = RELEASES.stream()
			.collect(Collectors.toMap(Function.identity(), (each) -> seen.get(each.jar()).get(program)));
		return Difference.between(programs.get(program), release, released, seen.get(later).get(program)).stream();
	}

}
