package org.lockspring.autoconfigure;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Real applications that are ended while they hold locks. */
@UsesServer("redis")
class ShutdownTests {

	private static final Duration GRACE_PERIOD = Duration.ofSeconds(10);

	private final RedisServer server = RedisServer.start();

	@AfterEach
	void close() {
		this.server.close();
	}

	@ParameterizedTest
	@Tag("slow")
	@ValueSource(strings = { "lettuce", "jedis" })
	void bodyEndsAndItsLockIsReleasedBeforeTheConnectionsClose(String client) {
		try (TestJvm program = start("body", client)) {
			program.awaitOutput("IN BODY");
			end(program);
			assertThat(program.output()).contains("BODY ENDED");
			assertThat(locks()).isEmpty();
			assertIsQuiet(program);
		}
	}

	@Test
	@Tag("slow")
	void bodyThatTheShutdownInterruptsReleasesItsLockAtOnce() {
		try (TestJvm program = start("interrupted", "lettuce")) {
			program.awaitOutput("IN BODY");
			end(program);
			assertThat(program.output()).contains("INTERRUPTED");
			assertThat(locks()).isEmpty();
			assertIsQuiet(program);
		}
	}

	@Test
	@Tag("slow")
	void lockOfAJobThatDoesNotEndIsLeftToItsTtl() {
		try (TestJvm program = start("executor", "lettuce", Duration.ofSeconds(3))) {
			program.awaitOutput("IN BODY");
			end(program);
			assertThat(program.output()).contains("was lost: the application stopped");
			assertThat(locks()).singleElement()
				.satisfies((name) -> assertThat((Long) this.server.command("PTTL", name)).isPositive());
			// The phase of the executor, and no other
			assertThat(program.output().lines().filter((line) -> line.contains("still running after timeout")))
				.hasSize(1);
		}
	}

	@ParameterizedTest
	@Tag("slow")
	@CsvSource({ "lettuce, true", "lettuce, false", "jedis, true" })
	void shutdownAfterWaitingForAnotherProcessIsQuiet(String client, String pooled) {
		this.server.command("SET", "app:{job}", "another");
		try (TestJvm program = start("waiter", client, GRACE_PERIOD,
				"--spring.data.redis.%s.pool.enabled=%s".formatted(client, pooled))) {
			program.await(TestJvm.PATIENCE, () -> !((List<?>) this.server.command("PUBSUB", "CHANNELS")).isEmpty());
			this.server.command("DEL", "app:{job}");
			this.server.command("PUBLISH", "app:{job}:free", "");
			program.awaitOutput("IN BODY");
			end(program);
			assertIsQuiet(program);
		}
	}

	@Test
	@Tag("slow")
	@Tag("alone")
	void twentyHeldLocksAreRenewedUntilTheirBodiesEndAndNothingIsLeft() {
		try (TestJvm program = start("many", "lettuce")) {
			program.awaitOutput("IN BODY");
			// Longer than the ttl: they are renewed
			Duration held = Duration.ofSeconds(6);
			long start = System.nanoTime();
			await().until(() -> System.nanoTime() - start > held.toNanos());
			assertThat(locks()).hasSize(20);
			end(program);
			assertThat(program.output().lines().filter("BODY ENDED"::equals)).hasSize(20);
			assertThat(locks()).isEmpty();
			assertIsQuiet(program);
		}
	}

	@Test
	@Tag("slow")
	void callsDuringTheShutdownAreRefusedAndTheirBodiesDoNotRun() {
		try (TestJvm program = start("calls", "lettuce")) {
			program.awaitOutput("IN BODY");
			end(program);
			assertThat(program.output().lines().filter((line) -> line.startsWith("REFUSED"))).isNotEmpty()
				.allMatch((line) -> line.startsWith("REFUSED 0 ") && line.contains("shutting down"));
			assertThat(program.output()).doesNotContain("UNEXPECTED");
			assertThat(locks()).isEmpty();
			assertIsQuiet(program);
		}
	}

	@Test
	@Tag("slow")
	@Tag("alone")
	void lockOfAKilledApplicationIsFreeAfterItsTtl() {
		try (TestJvm program = start("many", "lettuce")) {
			program.awaitOutput("IN BODY");
			program.kill();
			assertThat(locks()).hasSize(20)
				.allSatisfy((name) -> assertThat((Long) this.server.command("PTTL", name)).isNotEqualTo(-1L)
					.isLessThanOrEqualTo(5000L));
			await().until(() -> locks().isEmpty());
		}
	}

	private TestJvm start(String work, String client) {
		return start(work, client, GRACE_PERIOD);
	}

	private TestJvm start(String work, String client, Duration gracePeriod, String... more) {
		List<String> arguments = new ArrayList<>(List.of(work, "--spring.application.name=app",
				"--spring.data.redis.port=" + this.server.port(), "--spring.data.redis.client-type=" + client,
				"--spring.lifecycle.timeout-per-shutdown-phase=" + gracePeriod));
		arguments.addAll(List.of(more));
		return TestJvm.start(ShutdownProgram.class, arguments.toArray(String[]::new));
	}

	private static void end(TestJvm program) {
		program.terminate();
		program.awaitEnd();
	}

	private List<String> locks() {
		return ((List<?>) this.server.command("KEYS", "app:*")).stream().map(Object::toString).toList();
	}

	private static void assertIsQuiet(TestJvm program) {
		assertThat(program.output()).contains("THREADS []");
		assertThat(program.output().lines()).noneMatch((line) -> line.contains(" ERROR ") || line.contains(" WARN "));
	}

}
