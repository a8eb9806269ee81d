package org.lockspring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockMode;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Several instances of an application whose threads all want one lock, without a pause.
 * The size of their shares depends on the machine: the benchmark {@code hot-4x4} measures
 * it.
 */
@Tag("slow")
@Tag("alone")
@UsesServer("redis")
class RedisFairnessTests {

	private static final int INSTANCES = 4;

	private static final int TURNS = 20;

	@ParameterizedTest
	@EnumSource
	void everyInstanceGetsItsTurnsAndNoTwoThreadsAreInside(LockMode mode) {
		try (RedisServer server = RedisServer.start()) {
			List<TestJvm> instances = new ArrayList<>();
			try {
				for (int i = 0; i < INSTANCES; i++) {
					instances.add(TestJvm.start(FairnessWorker.class, String.valueOf(server.port()), mode.name()));
				}
				instances.forEach((instance) -> instance.awaitOutput(FairnessWorker.READY));
				// Only turns for which all instances compete count
				server.command("DEL", FairnessWorker.TURNS);
				await().atMost(Duration.ofMinutes(2))
					.untilAsserted(
							() -> assertThat(counts(server)).hasSize(INSTANCES).allMatch((turns) -> turns >= TURNS));
				server.command("SET", FairnessWorker.STOP, "1");
				for (TestJvm instance : instances) {
					instance.awaitEnd();
					assertThat(instance.output()).contains(FairnessWorker.DONE);
				}
			}
			finally {
				instances.forEach(TestJvm::close);
			}
			assertThat(server.command("GET", FairnessWorker.OVERLAPS)).as("threads inside at once").isNull();
			assertThat(server.command("EXISTS", "app:{k}")).isEqualTo(0L);
		}
	}

	private static List<Long> counts(RedisServer server) {
		List<?> counts = (List<?>) server.command("HVALS", FairnessWorker.TURNS);
		return counts.stream().map((count) -> Long.valueOf(count.toString())).toList();
	}

}
