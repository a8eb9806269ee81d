package org.lockspring.upgrade;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.Version;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.testing.EtcdServer;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.RedisServers;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.TestServers;
import org.lockspring.testing.UsesServer;

import org.springframework.core.task.SimpleAsyncTaskExecutor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * One application in two JVMs, on the release and on the current library, with the tables
 * and rows of the release. The instances agree about locks, tokens, runs and submissions.
 */
abstract class RollingUpgradeContract {

	private static final String ONE_DATABASE = "Only a full run has each backend on both databases";

	private static final int TRANSFERS = 10;

	private static final List<String> WITH_NAMED_LOCKS = List.of("redis", "jdbc", "transaction", "mongodb");

	private static final List<String> WITH_SHARED_LOCKS = List.of("redis", "jdbc", "transaction");

	@Test
	@UsesServer("redis")
	void redis() throws IOException {
		upgrade(LedgerDatabase.postgres(), "redis", "spring.data.redis.port=" + RedisServer.shared().port());
	}

	@Test
	@UsesServer("redis")
	void redlock() throws IOException {
		try (RedisServers servers = RedisServers.start(3)) {
			upgrade(LedgerDatabase.postgres(), "redlock", "lock.redlock.nodes=" + String.join(",", servers.uris()),
					"lock.redlock.bootstrap=true", "lock.redlock.quarantine=1h", "lock.redlock.node-timeout=30s");
		}
	}

	@Test
	@UsesServer("etcd")
	void etcd() throws IOException {
		upgrade(LedgerDatabase.postgres(), "etcd", "lock.etcd.endpoints=" + EtcdServer.shared().endpoint(),
				"lock.etcd.timeout=30s");
	}

	@Test
	@UsesServer("zookeeper")
	void zooKeeper() throws Exception {
		TestServers.started("zookeeper", Version.getVersion() + " (in this JVM)");
		try (TestingServer server = new TestingServer(FreePorts.next())) {
			upgrade(LedgerDatabase.postgres(), "zookeeper",
					"lock.zookeeper.connect-string=" + server.getConnectString(), "lock.zookeeper.session-timeout=60s",
					"lock.zookeeper.timeout=30s");
		}
	}

	@Test
	@UsesServer("mongodb")
	void mongoDb() throws IOException {
		upgrade(LedgerDatabase.postgres(), "mongodb", "lock.mongodb.timeout=30s",
				"ledger.mongodb=" + MongoServer.uri(List.of(MongoServer.shared())));
	}

	@Test
	void jdbcOnPostgres() throws IOException {
		upgrade(LedgerDatabase.postgres(), "jdbc");
	}

	@Test
	@UsesServer("mariadb")
	void jdbcOnMariaDb() throws IOException {
		assumeTrue(Repetitions.isFull(), ONE_DATABASE);
		upgrade(LedgerDatabase.mariaDb(), "jdbc");
	}

	@Test
	void transactionOnPostgres() throws IOException {
		assumeTrue(Repetitions.isFull(), ONE_DATABASE);
		upgrade(LedgerDatabase.postgres(), "transaction");
	}

	@Test
	@UsesServer("mariadb")
	void transactionOnMariaDb() throws IOException {
		upgrade(LedgerDatabase.mariaDb(), "transaction");
	}

	private static void upgrade(LedgerDatabase database, String backend, String... store) throws IOException {
		boolean fenced = !backend.equals("transaction");
		List<String> properties = new ArrayList<>(database.install(store));
		properties.addAll(List.of("lock.correctness.backend=" + backend,
				"lock.efficiency.backend=" + (fenced ? backend : "jdbc"), "lock.jdbc.timeout=30s"));
		if (!fenced) {
			// The same keys are held in one mode after the other
			properties.add("lock.intended.key-in-two-stores=LockTemplate");
		}
		try (Ledger old = new Ledger(Release.jar(), properties)) {
			long storedToken = old.transfer();
			try (Ledger current = new Ledger(Release.CURRENT, properties)) {
				assertThat(current.transfer()).isGreaterThan(storedToken);
				assertExclusion(old, current);
				assertNamedLocks(old, current, backend);
				assertSharedLocks(old, current, backend);
				assertSubmissions(old, current, "from-old");
				assertSubmissions(current, old, "from-current");
				assertNoLostUpdate(database, old, current);
				if (fenced) {
					assertStaleTokenIsRefused(old, current);
					assertStaleTokenIsRefused(current, old);
				}
				assertOneRunOfATick(old, current, "first");
				assertOneRunOfATick(current, old, "second");
				assertDoneOnce(old, current, "first");
				assertDoneOnce(current, old, "second");
				assertThat(current.get("/actuator/health")).contains("\"UP\"");
			}
		}
	}

	private static void assertExclusion(Ledger old, Ledger current) {
		for (String key : List.of("job", "Zoë/{50%}: a\n\uD83D\uDD12", "x".repeat(300))) {
			for (LockMode mode : LockMode.values()) {
				List<Long> tokens = List.of(exclude(old, current, key, mode), exclude(current, old, key, mode),
						exclude(old, current, key, mode));
				if (mode == LockMode.CORRECTNESS) {
					assertThat(tokens).isSorted().doesNotHaveDuplicates();
				}
			}
		}
	}

	private static void assertNamedLocks(Ledger old, Ledger current, String backend) {
		assertNamedLock(old, current, backend);
		assertNamedLock(current, old, backend);
		if (WITH_NAMED_LOCKS.contains(backend)) {
			assertThat(old.get("/named/acquire?key=page&name=ann")).isEqualTo("ann");
			assertThat(current.get("/named/acquire?key=page&name=bob")).contains("LockNotAcquiredException");
			assertThat(current.get("/named/release?key=page&name=ann")).isEqualTo("true");
		}
	}

	private static void assertNamedLock(Ledger other, Ledger holder, String backend) {
		String acquire = "/named/acquire?key=draft&name={n}";
		if (!WITH_NAMED_LOCKS.contains(backend)) {
			assertThat(holder.get(acquire, "ann")).contains("'" + backend + "' cannot keep a lock for a name");
			return;
		}
		for (String name : List.of("ann", "Zoë".repeat(40))) {
			// The release of the other instance may be under way
			await().until(() -> holder.get(acquire, name), name::equals);
			assertThat(holder.get(acquire, name)).isEqualTo(name);
			assertThat(holder.get(acquire, name + "2")).contains("LockNotAcquiredException");
			other.assertBusy("draft", LockMode.EFFICIENCY);
			if (!backend.equals("transaction")) {
				other.assertBusy("draft", LockMode.CORRECTNESS);
			}
			assertThat(holder.get("/named/release?key=draft&name={n}", name)).isEqualTo("true");
			other.hold("draft", LockMode.EFFICIENCY);
			assertThat(holder.get(acquire, name)).contains("LockNotAcquiredException");
			other.release("draft");
		}
	}

	private static void assertSharedLocks(Ledger old, Ledger current, String backend) {
		assertSharedLock(old, current, backend);
		assertSharedLock(current, old, backend);
		if (WITH_SHARED_LOCKS.contains(backend)) {
			assertThat(List.of(old.get("/shared/acquire?key=rates"), current.get("/shared/acquire?key=rates")))
				.containsOnly("shared");
		}
	}

	private static void assertSharedLock(Ledger other, Ledger holder, String backend) {
		String acquire = "/shared/acquire?key=prices";
		if (!WITH_SHARED_LOCKS.contains(backend)) {
			assertThat(holder.get(acquire)).contains("'" + backend + "' has no shared locks");
			return;
		}
		// The release of the other instance may be under way
		await().until(() -> holder.get(acquire), "shared"::equals);
		assertThat(holder.get(acquire)).isEqualTo("shared");
		for (int reader = 0; reader < 2; reader++) {
			other.assertBusy("prices", LockMode.EFFICIENCY);
			if (!backend.equals("transaction")) {
				other.assertBusy("prices", LockMode.CORRECTNESS);
			}
			assertThat(holder.get("/shared/release")).isEqualTo("released");
		}
		other.hold("prices", LockMode.EFFICIENCY);
		assertThat(holder.get(acquire)).contains("LockNotAcquiredException");
		other.release("prices");
	}

	private static void assertSubmissions(Ledger first, Ledger second, String order) {
		assertThat(first.submit(order)).isEqualTo("accepted");
		assertThat(second.submit(order)).contains("LockNotAcquiredException");
		for (String login : List.of("Login", "Authorization", "satoken")) {
			for (String path : List.of("/submit/body", "/submit/list", "/submit/stamped")) {
				Map<String, String> user = Map.of(login, "ann");
				assertThat(first.submit(path, order + login, user)).isEqualTo("accepted");
				assertThat(second.submit(path, order + login, user)).as("%s %s %s", order, login, path)
					.contains("LockNotAcquiredException");
			}
		}
		assertThat(first.submit("/submit/body", order, Map.of("Login", "gateway", "X-Member", "1")))
			.isEqualTo("accepted");
		assertThat(second.post("/submit/body", "{\"lines\": [1, 2], \"id\": \"%s\"}".formatted(order),
				Map.of("Login", "gateway", "X-Member", "1")))
			.as("the same JSON in another order")
			.contains("LockNotAcquiredException");
		assertThat(second.submit("/submit/body", order, Map.of("Login", "gateway", "X-Member", "2")))
			.as("another user with the same principal")
			.isEqualTo("accepted");
	}

	private static long exclude(Ledger holder, Ledger other, String key, LockMode mode) {
		long token = holder.hold(key, mode);
		other.assertBusy(key, mode);
		holder.release(key);
		return token;
	}

	private static void assertNoLostUpdate(LedgerDatabase database, Ledger old, Ledger current) {
		// Several callers of one instance get their tokens with one request
		List<Ledger> callers = List.of(old, old, current, current, current, current);
		int expected = database.balances().get(1) + callers.size() * TRANSFERS;
		List<Long> tokens = new CopyOnWriteArrayList<>();
		callers.stream()
			.map((ledger) -> CompletableFuture.runAsync(
					() -> IntStream.range(0, TRANSFERS).forEach((i) -> tokens.add(ledger.transfer())),
					new SimpleAsyncTaskExecutor()))
			.toList()
			.forEach(CompletableFuture::join);
		assertThat(database.balances()).containsExactly(-expected, expected);
		assertThat(tokens).doesNotHaveDuplicates();
	}

	private static void assertStaleTokenIsRefused(Ledger stalled, Ledger next) {
		long token = stalled.transfer();
		assertThat(stalled.get("/claim?key=alice&token={t}", token)).isEqualTo("claimed");
		next.transfer();
		assertThat(stalled.get("/claim?key=alice&token={t}", token)).contains("StaleFencingTokenException");
	}

	private static void assertOneRunOfATick(Ledger ahead, Ledger behind, String job) {
		assertThat(List.of(ahead.get("/tick?job={j}", job), behind.get("/tick?job={j}", job))).containsExactly("ran",
				"skipped");
	}

	private static void assertDoneOnce(Ledger first, Ledger second, String id) {
		for (String period : List.of("forever", "duration", "cron")) {
			assertThat(first.get("/once/{p}?id={i}", period, id)).isEqualTo("done");
			assertThat(second.get("/once/{p}?id={i}", period, id)).contains("WorkAlreadyDoneException");
		}
	}

}
