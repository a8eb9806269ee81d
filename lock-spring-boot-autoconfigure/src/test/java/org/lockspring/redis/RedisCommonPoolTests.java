package org.lockspring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/** Callers wait on all threads of the JVM's common pool, on which Lettuce logs in. */
@Tag("slow")
@UsesServer("redis")
class RedisCommonPoolTests {

	private static final String NAME = "app:{k}";

	private static final String POOL = "-Djava.util.concurrent.ForkJoinPool.common.";

	/** With a parallelism of 1, futures would not use the common pool before Java 25. */
	private static final String TWO_THREADS = POOL + "parallelism=2";

	private final RedisServer server = RedisServer.start();

	@BeforeEach
	void holdTheLock() {
		this.server.command("ACL", "SETUSER", "app", "on", ">secret", "~*", "allchannels", "+@all");
		this.server.command("SET", NAME, "other", "EX", "3600");
	}

	@AfterEach
	void close() {
		this.server.close();
	}

	@Test
	void clientConnectsAndReconnectsWhileTheyWait() {
		try (TestJvm waiters = start("app", TWO_THREADS)) {
			awaitSubscription(waiters);
			assertThat((Long) this.server.command("CLIENT", "KILL", "USER", "app")).isPositive();
			this.server.command("DEL", NAME);
			waiters.awaitOutput("ALL HAVE RUN");
		}
	}

	@Test
	void theyKeepWaitingIfThePoolMayNotGrow() {
		try (TestJvm waiters = start("", TWO_THREADS, POOL + "maximumSpares=0")) {
			awaitSubscription(waiters);
			this.server.command("PEXPIRE", NAME, "2000");
			waiters.awaitOutput("ALL HAVE RUN");
		}
	}

	private TestJvm start(String user, String... options) {
		return TestJvm.start(null, List.of(options), Waiters.class, List.of(String.valueOf(this.server.port()), user));
	}

	private void awaitSubscription(TestJvm waiters) {
		waiters.await(TestJvm.PATIENCE, () -> !this.server.info("cmdstat_subscribe").isEmpty());
	}

	static final class Waiters {

		public static void main(String[] args) {
			LockRequest request = LockRequest.of("k").withWaitTime(Duration.ofMinutes(2));
			try (RedisDriver.Process process = RedisDriver.LETTUCE.process(Integer.parseInt(args[0]),
					args[1].isEmpty() ? null : args[1], Duration.ofSeconds(10));
					LockTemplate locks = new LockTemplate(process.backend(), LongTtl.settings("app"))) {
				List<CompletableFuture<Boolean>> calls = new ArrayList<>();
				for (int i = 0; i < 2 * ForkJoinPool.getCommonPoolParallelism(); i++) {
					calls.add(CompletableFuture.supplyAsync(() -> locks.execute(request, (lease) -> true)));
				}
				calls.forEach(CompletableFuture::join);
				System.out.println("ALL HAVE RUN");
			}
		}

	}

}
