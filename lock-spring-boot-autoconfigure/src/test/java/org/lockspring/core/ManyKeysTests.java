package org.lockspring.core;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.redis.RedisLockBackend;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Keys that are used once, in a heap that could not keep them all. */
@UsesServer("redis")
class ManyKeysTests {

	@Test
	@Tag("slow")
	void keysUsedOnceLeaveNothing() throws Exception {
		run("memory", Repetitions.count(250_000, 1_000_000), 0, false);
	}

	@Test
	@Tag("slow")
	void manyKeysOnRedisLeaveNothing() throws Exception {
		try (RedisServer server = RedisServer.start()) {
			run("redis", Repetitions.count(5_000, 50_000), server.port(), false);
			await().until(() -> server.info("db0").isEmpty());
		}
	}

	@Test
	@Tag("slow")
	void manyLeasesAreHeldAndClosedInASmallHeap() throws Exception {
		try (RedisServer server = RedisServer.start()) {
			run("redis", Repetitions.count(20_000, 100_000), server.port(), true);
			await().until(() -> server.info("db0").isEmpty());
		}
	}

	private static void run(String backend, int keys, int port, boolean together) {
		try (TestJvm program = TestJvm.start(null,
				List.of(together ? "-Xmx" + Repetitions.count(96, 256) + "m" : "-Xmx64m", "-XX:+ExitOnOutOfMemoryError",
						"-XX:+UseSerialGC"),
				ManyKeysTests.class,
				List.of(backend, String.valueOf(keys), String.valueOf(port), String.valueOf(together)))) {
			program.await(Duration.ofSeconds(220), () -> program.output().contains("NOTHING IS LEFT"));
			program.awaitEnd();
		}
	}

	/** Runs in a JVM of its own. */
	public static void main(String[] args) {
		int keys = Integer.parseInt(args[1]);
		LettuceConnectionFactory connections = null;
		LockBackend backend = new MemoryLockBackend();
		if (args[0].equals("redis")) {
			connections = new LettuceConnectionFactory(
					new RedisStandaloneConfiguration("127.0.0.1", Integer.parseInt(args[2])));
			connections.afterPropertiesSet();
			connections.start();
			backend = new RedisLockBackend(connections, Duration.ofDays(7), "redis");
		}
		LockTemplate template = new LockTemplate(backend, LongTtl.settings("many"));
		boolean together = Boolean.parseBoolean(args[3]);
		if (together) {
			IntStream.range(0, keys).mapToObj((i) -> template.acquire("key " + i)).toList().forEach(LockLease::close);
		}
		for (int i = 0; !together && i < keys; i++) {
			// Counters of fencing stay in Redis on purpose
			LockMode mode = (connections == null && i % 2 == 0) ? LockMode.CORRECTNESS : LockMode.EFFICIENCY;
			template.execute(LockRequest.of("a key that nobody uses again, number " + i).withMode(mode),
					(lease) -> null);
		}
		Object store = backend;
		await().untilAsserted(() -> assertThat(map(template.sections().engine().coordinator(), "machines")).isEmpty());
		if (connections == null) {
			assertThat(map(store, "entries")).isEmpty();
		}
		else {
			await().untilAsserted(() -> assertThat(map(field(store, "channels"), "channels")).isEmpty());
		}
		System.out.println("NOTHING IS LEFT");
		System.exit(0);
	}

	private static Map<?, ?> map(Object target, String name) {
		return (Map<?, ?>) field(target, name);
	}

	private static Object field(Object target, String name) {
		return Objects.requireNonNull(ReflectionTestUtils.getField(target, name));
	}

}
