package org.lockspring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import reactor.blockhound.BlockHound;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import static org.assertj.core.api.Assertions.assertThat;

/** The library does not block the event loops of Lettuce and Reactor. */
@Tag("slow")
@UsesServer("redis")
class RedisEventLoopTests {

	@Test
	void contendedLocksBlockNoEventLoop() {
		try (RedisServer server = RedisServer.start();
				TestJvm program = TestJvm.start(null, List.of("-XX:+AllowRedefinitionToAddDeleteMethods"),
						Program.class, List.of(String.valueOf(server.port())))) {
			program.awaitEnd();
			assertThat(program.output()).contains("BLOCKED control", "DONE").containsOnlyOnce("BLOCKED");
		}
	}

	/** Runs in a JVM of its own, because BlockHound cannot be removed. */
	static final class Program {

		private static volatile String phase = "warm-up";

		private Program() {
		}

		public static void main(String[] args) {
			BlockHound.install((builder) -> builder.blockingMethodCallback((method) -> {
				Throwable stack = new Throwable();
				if (!phase.equals("warm-up") && Stream.of(stack.getStackTrace()).anyMatch(Program::isOurs)
						&& Stream.of(stack.getStackTrace()).noneMatch(Program::isBriefLock)) {
					System.out.println("BLOCKED " + phase + " " + method + List.of(stack.getStackTrace()));
				}
			}));
			try {
				run(Integer.parseInt(args[0]));
				System.out.println("DONE");
			}
			catch (RuntimeException ex) {
				System.out.println("FAILED " + ex);
			}
			System.exit(0);
		}

		/**
		 * The queues of the JDK and of Lettuce have such locks, and do no I/O in them.
		 */
		private static boolean isBriefLock(StackTraceElement frame) {
			return frame.getClassName().equals(ReentrantLock.class.getName()) && frame.getMethodName().equals("lock");
		}

		private static boolean isOurs(StackTraceElement frame) {
			return frame.getClassName().startsWith("org.lockspring.")
					&& (phase.equals("control") || !frame.getClassName().startsWith(Program.class.getName()));
		}

		private static void run(int port) {
			// A factory that validates its connection waits for a PING
			List<LettuceConnectionFactory> factories = List.of(connect(port, false), connect(port, true));
			List<ReactiveLockTemplate> processes = new ArrayList<>();
			factories.forEach((factory) -> processes.add(new ReactiveLockTemplate(new LockTemplate(
					new RedisLockBackend(factory, Duration.ofDays(1), "redis"), LongTtl.settings("app")))));
			// Loading a class reads a file
			contend(processes);
			phase = "locks";
			factories.get(0).getConnection().scriptingCommands().scriptFlush();
			contend(processes);
			phase = "control";
			Mono.fromCallable(() -> {
				Thread.sleep(1);
				return true;
			}).subscribeOn(Schedulers.parallel()).block();
		}

		private static LettuceConnectionFactory connect(int port, boolean validate) {
			LettuceConnectionFactory factory = new LettuceConnectionFactory(
					new RedisStandaloneConfiguration("127.0.0.1", port));
			factory.setValidateConnection(validate);
			factory.start();
			return factory;
		}

		private static void contend(List<ReactiveLockTemplate> processes) {
			for (LockMode mode : LockMode.values()) {
				LockRequest request = LockRequest.of("k").withMode(mode).withWaitTime(Duration.ofMinutes(1));
				Flux.range(0, 200)
					.flatMap((i) -> processes.get(i % 2)
						.execute(request, (lease) -> Mono.delay(Duration.ofMillis(1)))
						.subscribeOn(Schedulers.parallel()), 8)
					.blockLast(Duration.ofSeconds(50));
			}
		}

	}

}
