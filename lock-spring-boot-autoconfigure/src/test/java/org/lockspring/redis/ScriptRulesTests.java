package org.lockspring.redis;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Renewal;
import org.lockspring.fencing.FencingToken;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.RespConnection;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/** The rules that the proxy of Alibaba Cloud has for the text of a script. */
@UsesServer("redis")
class ScriptRulesTests {

	private static final String NAME = "app:{k}";

	/** A call without a literal command and key, or with another call inside. */
	private static final Pattern REFUSED = Pattern
		.compile("redis\\.p?call\\((?:(?!'TIME'\\)|'PUBLISH', |'[A-Z]+', KEYS\\[\\d+][,)])|[^)]*redis\\.p?call)");

	@Test
	void scriptsOfLocksAndFencedWritesNameCommandsAndKeysLiterally() {
		try (RedisServer server = RedisServer.start();
				RedisDriver.Process process = RedisDriver.LETTUCE.process(server.port());
				RespConnection monitor = server.connect(Duration.ofMinutes(1))) {
			monitor.command("MONITOR");
			lock(process.backend());
			write(new RedisFencingGuard(process.connections()));
			server.command("ECHO", "the end");
			List<String> scripts = Stream.generate(() -> String.valueOf(monitor.receive()))
				.takeWhile((line) -> !line.contains("the end"))
				.filter((line) -> line.contains("\"EVAL\""))
				.toList();
			assertThat(scripts).allSatisfy((script) -> assertThat(script).doesNotContainPattern(REFUSED))
				.hasSizeGreaterThanOrEqualTo(22);
		}
	}

	private static void lock(RedisLockBackend backend) {
		for (LockMode mode : LockMode.values()) {
			LockAttempt attempt = new LockAttempt(NAME, "owner", mode, LongTtl.VALUE, "'k'");
			Entries.granted(backend, attempt);
			LockEntry entry = Entries.granted(backend, attempt);
			Entries.renew(entry, LongTtl.VALUE);
			backend.renewAll(List.of(new Renewal(entry, LongTtl.VALUE))).get(0).toCompletableFuture().join();
			backend.find(NAME);
			backend.held(List.of(NAME)).toCompletableFuture().join();
			entry.release().toCompletableFuture().join();
		}
		LockEntry reader = Entries.granted(backend,
				new LockAttempt(NAME, "reader", LockMode.EFFICIENCY, LongTtl.VALUE, "'k'", true));
		Entries.renew(reader, LongTtl.VALUE);
		reader.release().toCompletableFuture().join();
		backend.reserve(new LockAttempt(NAME, "writer", LockMode.EFFICIENCY, LongTtl.VALUE, "'k'"))
			.thenCompose(LockEntry::release)
			.toCompletableFuture()
			.join();
		backend.raiseToken(NAME, 1).toCompletableFuture().join();
	}

	private static void write(RedisFencingGuard guard) {
		FencingToken token = new FencingToken(1, "owner");
		guard.claim(NAME, token);
		FencedRedisWrites writes = guard.writes(NAME, token);
		writes.set("a", "1");
		writes.set("a", "1", LongTtl.VALUE);
		writes.setIfAbsent("a", "1");
		writes.setIfAbsent("a", "1", LongTtl.VALUE);
		writes.increment("a", 1);
		writes.putHash("h", Map.of("f", "1"));
		writes.incrementHash("h", "f", 1);
		writes.deleteHash("h", "f");
		writes.delete("a", "h");
	}

	@Test
	void refusalIsPermanentAndNamesTheSetting() {
		LockUnavailableException failure = RedisFailure.translate(
				new IllegalStateException("ERR bad lua script for redis cluster, all the keys"),
				new LockAttempt(NAME, "owner", LockMode.EFFICIENCY, LongTtl.VALUE, "'k'"), "failed", "proxy");
		assertThat(failure).hasMessageContaining("script_check_enable");
		assertThat(failure.isRetryable()).isFalse();
	}

}
