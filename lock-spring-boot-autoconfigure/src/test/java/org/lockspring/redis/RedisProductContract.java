package org.lockspring.redis;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.Assumption.Finding;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

/**
 * What may differ between the versions of Redis and Valkey: error messages, the limits of
 * Lua, the output of INFO, and the names of settings.
 */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
abstract class RedisProductContract {

	private static final String NAME = "app:{k}";

	private static final FencingToken TOKEN = new FencingToken(1, "a");

	private static final Pattern COMMAND = Pattern.compile("\\b[A-Z]{3,}\\b");

	private static final Pattern CONFIG_SET = Pattern.compile("redis-cli CONFIG SET ([\\w-]+) (\\w+)");

	private static final Pattern SETTING = Pattern.compile("'([\\w-]+ \\w+)'");

	private final Deque<AutoCloseable> open = new ArrayDeque<>();

	private RedisServer server;

	abstract RedisServer start(String... configuration);

	@BeforeEach
	void startServer() {
		this.server = closeLater(start());
	}

	@AfterEach
	void close() throws Exception {
		for (AutoCloseable resource : this.open) {
			resource.close();
		}
	}

	@ParameterizedTest
	@EnumSource
	void denialInsideAScriptIsPermanentUntilItsRemedyIsApplied(RedisDriver driver) {
		RedisDriver.Process process = user(driver, "-@all", "+@connection", "+eval", "+evalsha");
		RedisFencingGuard guard = new RedisFencingGuard(process.connections());
		assertPermanent(() -> guard.claim(NAME, TOKEN));
		assertPermanent(() -> process.backend().findAll("app:{", 10));
		allow(this.server, assertPermanent(() -> acquire(process.backend())));
		this.server.command("ACL", "LOG", "RESET");
		LockEntry entry = acquire(process.backend());
		guard.claim(NAME, TOKEN);
		assertThat(process.backend().findAll("app:{", 10)).hasSize(1);
		Entries.renew(entry, LongTtl.VALUE);
		entry.release().toCompletableFuture().join();
		assertThat((List<?>) this.server.command("ACL", "LOG")).isEmpty();
	}

	@Test
	void denialOfSortedSetsIsPermanentUntilItsRemedyIsApplied() {
		LockBackend backend = user(RedisDriver.LETTUCE, "-@sortedset").backend();
		LockAttempt reader = new LockAttempt(NAME, "reader", LockMode.EFFICIENCY, LongTtl.VALUE, "'k'", true);
		allow(this.server, assertPermanent(() -> Entries.granted(backend, reader)));
		this.server.command("ACL", "LOG", "RESET");
		LockEntry entry = Entries.granted(backend, reader);
		Entries.renew(entry, LongTtl.VALUE);
		backend.reserve(new LockAttempt(NAME, "writer", LockMode.EFFICIENCY, LongTtl.VALUE, "'k'"))
			.thenCompose(LockEntry::release)
			.toCompletableFuture()
			.join();
		entry.release().toCompletableFuture().join();
		assertThat((List<?>) this.server.command("ACL", "LOG")).isEmpty();
	}

	@Test
	void denialInsideAScriptOfRedlockIsPermanentUntilItsRemedyIsApplied() {
		List<RedisServer> servers = List.of(this.server, closeLater(start()), closeLater(start()));
		servers.forEach((node) -> node.command("ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all"));
		List<String> uris = servers.stream().map((node) -> "redis://app:secret@" + node).toList();
		RedlockBackend backend = closeLater(Redlocks.bootstrapped(uris));
		servers.forEach((node) -> node.command("ACL", "SETUSER", "app", "-@all", "+@connection", "+eval", "+evalsha"));
		String remedy = assertPermanent(() -> acquire(backend));
		servers.forEach((node) -> allow(node, remedy));
		// A new backend, because joining needs further commands
		RedlockBackend restarted = closeLater(Redlocks.bootstrapped(uris));
		LockEntry entry = acquire(restarted);
		Entries.renew(entry, LongTtl.VALUE);
		assertThat(restarted.findAll("app:{", 10)).isNotEmpty();
		entry.release().toCompletableFuture().join();
		assertThat(find(restarted, LockMode.CORRECTNESS, "evict").finding()).isEqualTo(Finding.HOLDS);
		apply(find(restarted, LockMode.CORRECTNESS, "lose their memory").remedy());
		assertThat(this.server.info("aof_enabled")).isEqualTo("1");
	}

	/** Return the remedy. */
	private static String assertPermanent(Runnable request) {
		LockUnavailableException failure = catchThrowableOfType(LockUnavailableException.class, request::run);
		assertThat(failure).hasMessageContaining("Allow the Redis user");
		assertThat(failure.isRetryable()).isFalse();
		return failure.getMessage().substring(failure.getMessage().indexOf("Allow the Redis user"));
	}

	private static void allow(RedisServer server, String remedy) {
		COMMAND.matcher(remedy)
			.results()
			.forEach((name) -> server.command("ACL", "SETUSER", "app", "+" + name.group()));
	}

	@ParameterizedTest
	@CsvSource({ "LETTUCE, -subscribe", "JEDIS, -subscribe", "LETTUCE, resetchannels", "JEDIS, resetchannels",
			"LETTUCE, -@pubsub", "JEDIS, -@pubsub" })
	void userWithoutSubscribeIsWarnedOnceAndStillWaits(RedisDriver driver, String rule, CapturedOutput output) {
		waitWithoutSignals(user(driver, rule).backend(), output);
		if (driver == RedisDriver.JEDIS) {
			// The next command on the pooled connection would receive its response
			assertThat(this.server.info("cmdstat_unsubscribe")).isEmpty();
		}
	}

	@ParameterizedTest
	@EnumSource
	void serverWithoutSubscribeIsReportedOnceAndCallersStillWait(RedisDriver driver, CapturedOutput output) {
		this.server = closeLater(start("rename-command SUBSCRIBE \"\""));
		waitWithoutSignals(user(driver).backend(), output);
	}

	private void waitWithoutSignals(RedisLockBackend backend, CapturedOutput output) {
		LockTemplate template = closeLater(new LockTemplate(backend, LongTtl.settings("app")));
		this.server.command("SET", NAME, "another holder");
		CompletableFuture<Boolean> waiting = CompletableFuture
			.supplyAsync(() -> template.execute(LockRequest.of("k").withWaitTime(LongTtl.VALUE), LockLease::isValid));
		await().until(() -> output.getAll().contains("refused SUBSCRIBE"));
		assertThat(backend.onRelease("app:{other}", () -> {
		})).isNull();
		this.server.command("DEL", NAME);
		assertThat(waiting.join()).isTrue();
		// The clients of other tests may still report their lost connections
		assertThat(output.getAll().lines())
			.filteredOn((line) -> line.matches(".* (WARN|ERROR) .*(ReleaseChannels|refused-pub-sub).*"))
			.filteredOn((line) -> !line.contains("Connection failure"))
			.singleElement()
			.asString()
			.contains("WARN", "refused SUBSCRIBE");
	}

	@ParameterizedTest
	@ValueSource(ints = { 1000, 5000, 20_001 })
	void fencedWritesAcceptMoreArgumentsThanLuaCanUnpack(int size) {
		RedisFencingGuard guard = new RedisFencingGuard(user(RedisDriver.LETTUCE).connections());
		FencedRedisWrites writes = guard.writes(NAME, TOKEN);
		Map<String, String> fields = IntStream.range(0, size)
			.boxed()
			.collect(Collectors.toMap((i) -> "app:" + i, String::valueOf));
		String[] names = fields.keySet().toArray(String[]::new);
		guard.claim(NAME, TOKEN);
		writes.putHash("app:hash", fields);
		assertThat(this.server.command(join(List.of("HMGET", "app:hash"), names)))
			.isEqualTo(Stream.of(names).map(fields::get).toList());
		assertThat(writes.deleteHash("app:hash", names)).isEqualTo(size);
		this.server.command(
				join(List.of("MSET"), Stream.of(names).flatMap((key) -> Stream.of(key, "")).toArray(String[]::new)));
		assertThat(writes.delete(names)).isEqualTo(size);
		guard.claim(NAME, new FencingToken(2, "b"));
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> writes.putHash("app:hash", fields));
		assertThat(this.server.command("KEYS", "*")).isEqualTo(List.of(NAME + ":claim"));
	}

	private static String[] join(List<String> command, String[] arguments) {
		return Stream.concat(command.stream(), Stream.of(arguments)).toArray(String[]::new);
	}

	@ParameterizedTest
	@ValueSource(strings = { "evict", "counters" })
	void remedyMakesTheAssumptionHoldAsACommandAndAsASetting(String subject) {
		List<String> cache = List.of("maxmemory 100mb", "maxmemory-policy allkeys-lru");
		this.server = closeLater(start(cache.toArray(String[]::new)));
		Supplier<Assumption> check = () -> find(user(RedisDriver.LETTUCE).backend(), LockMode.CORRECTNESS, subject);
		Assumption broken = check.get();
		assertThat(broken.finding()).isEqualTo(Finding.VIOLATED);
		String[] settings = apply(broken.remedy());
		assertThat(check.get().finding()).isEqualTo(Finding.HOLDS);
		this.server = closeLater(start(join(cache, settings)));
		assertThat(check.get().finding()).isEqualTo(Finding.HOLDS);
	}

	@Test
	void remedyForRestartsKeepsALock() {
		this.server = closeLater(
				start(apply(find(user(RedisDriver.LETTUCE).backend(), LockMode.EFFICIENCY, "restart").remedy())));
		acquire(user(RedisDriver.LETTUCE).backend());
		this.server.restart();
		assertThat(this.server.command("EXISTS", NAME)).isEqualTo(1L);
	}

	@Test
	void remedyForFailoversIsOfferedOnlyWithAReplicaAndRefusesLocksWithoutIt() {
		RedisLockBackend backend = user(RedisDriver.LETTUCE).backend();
		Supplier<Assumption> check = () -> find(backend, LockMode.CORRECTNESS, "fail over");
		assertThat(check.get().remedy()).isEmpty();
		RedisServer replica = closeLater(start("replicaof 127.0.0.1 " + this.server.port()));
		await().until(() -> check.get().evidence().contains("state=online"));
		assertThat(check.get().evidence()).containsPattern("state=online.*lag=\\d");
		assertThat(check.get().finding()).isEqualTo(Finding.UNCHECKED);
		apply(check.get().remedy());
		acquire(backend).release().toCompletableFuture().join();
		replica.kill();
		await().until(() -> this.server.info("connected_slaves").equals("0"));
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> acquire(backend))
			.withMessageContaining("NOREPLICAS");
	}

	/** Run the commands of a remedy, and return the settings that it names. */
	private String[] apply(String remedy) {
		List<String> applied = new ArrayList<>();
		for (MatchResult command : CONFIG_SET.matcher(remedy).results().toList()) {
			this.server.command("CONFIG", "SET", command.group(1), command.group(2));
			applied.add(command.group(1) + " " + command.group(2));
		}
		assertThat(SETTING.matcher(remedy).results().map((setting) -> setting.group(1))).isNotEmpty()
			.isEqualTo(applied);
		return applied.toArray(String[]::new);
	}

	private static Assumption find(LockBackend backend, LockMode mode, String subject) {
		return backend.assumptions(mode)
			.stream()
			.filter((assumption) -> assumption.statement().contains(subject))
			.findFirst()
			.orElseThrow();
	}

	private static LockEntry acquire(LockBackend backend) {
		String name = (backend instanceof RedlockBackend) ? "app:{" + UUID.randomUUID() + "}" : NAME;
		return Entries.granted(backend,
				new LockAttempt(name, UUID.randomUUID().toString(), LockMode.CORRECTNESS, LongTtl.VALUE, "'k'"));
	}

	/**
	 * Connect as a user who may do everything in the namespace, except for some rules.
	 */
	private RedisDriver.Process user(RedisDriver driver, String... rules) {
		this.server.command(join(List.of("ACL", "SETUSER", "app", "reset", "on", ">secret", "~app:*", "resetchannels",
				"&app:*", "+@all"), rules));
		return closeLater(driver.process(this.server.port(), "app", LongTtl.VALUE));
	}

	private <T extends AutoCloseable> T closeLater(T resource) {
		this.open.push(resource);
		return resource;
	}

}
