package org.lockspring.upgrade;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.Version;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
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
 * One application in two JVMs, with a released jar and with the current library, on the
 * tables and rows of the release. Except in a full run, the first release uses only Redis
 * and PostgreSQL.
 */
@Tag("slow")
@Tag("releases")
@UsesServer("postgresql")
class RollingUpgradeTests {

	static final List<Release> SINCE_FIRST = Release.since(1);

	static final List<Release> NEWEST_OR_ALL = Release.newestOrAll();

	static final List<Release> SINCE_SECOND = Release.since(2);

	static final List<Release> SINCE_FOURTH = Release.since(4);

	private static final String ONE_DATABASE = "Only a full run has each backend on both databases";

	private static final int TRANSFERS = 10;

	private static final List<String> WITH_NAMED_LOCKS = List.of("redis", "jdbc", "transaction", "mongodb");

	private static final List<String> WITH_SHARED_LOCKS = List.of("redis", "jdbc", "transaction");

	/** The names of the first release that are gone: see docs/upgrading.md. */
	private static final List<String> WITHDRAWN_BEANS = List.of("lockRegistry", "lockRenewalExecutor", "lockStartCheck",
			"lockAssumptionReport", "lockTableCheck", "fenceTableCheck", "transactionFenceRegistrar");

	@ParameterizedTest
	@FieldSource("SINCE_FIRST")
	@UsesServer("redis")
	void redis(Release release) throws IOException {
		upgrade(release, LedgerDatabase.postgres(), "redis", "spring.data.redis.port=" + RedisServer.shared().port());
	}

	@ParameterizedTest
	@FieldSource("NEWEST_OR_ALL")
	@UsesServer("redis")
	void redlock(Release release) throws IOException {
		try (RedisServers servers = RedisServers.start(3)) {
			upgrade(release, LedgerDatabase.postgres(), "redlock",
					"lock.redlock.nodes=" + String.join(",", servers.uris()), "lock.redlock.bootstrap=true",
					"lock.redlock.quarantine=1h", "lock.redlock.node-timeout=30s");
		}
	}

	@ParameterizedTest
	@FieldSource("NEWEST_OR_ALL")
	@UsesServer("etcd")
	void etcd(Release release) throws IOException {
		upgrade(release, LedgerDatabase.postgres(), "etcd", "lock.etcd.endpoints=" + EtcdServer.shared().endpoint(),
				"lock.etcd.timeout=30s");
	}

	@ParameterizedTest
	@FieldSource("NEWEST_OR_ALL")
	@UsesServer("zookeeper")
	void zooKeeper(Release release) throws Exception {
		TestServers.started("zookeeper", Version.getVersion() + " (in this JVM)");
		try (TestingServer server = new TestingServer(FreePorts.next())) {
			upgrade(release, LedgerDatabase.postgres(), "zookeeper",
					"lock.zookeeper.connect-string=" + server.getConnectString(), "lock.zookeeper.session-timeout=60s",
					"lock.zookeeper.timeout=30s");
		}
	}

	@ParameterizedTest
	@FieldSource("SINCE_FOURTH")
	@UsesServer("mongodb")
	void mongoDb(Release release) throws IOException {
		upgrade(release, LedgerDatabase.postgres(), "mongodb", "lock.mongodb.timeout=30s",
				"ledger.mongodb=" + MongoServer.uri(List.of(MongoServer.shared())));
	}

	@ParameterizedTest
	@FieldSource("SINCE_FIRST")
	void jdbcOnPostgres(Release release) throws IOException {
		upgrade(release, LedgerDatabase.postgres(), "jdbc");
	}

	@ParameterizedTest
	@FieldSource("NEWEST_OR_ALL")
	@UsesServer("mariadb")
	void jdbcOnMariaDb(Release release) throws IOException {
		assumeTrue(Repetitions.isFull(), ONE_DATABASE);
		upgrade(release, LedgerDatabase.mariaDb(), "jdbc");
	}

	@ParameterizedTest
	@FieldSource("SINCE_SECOND")
	void transactionOnPostgres(Release release) throws IOException {
		assumeTrue(Repetitions.isFull(), ONE_DATABASE);
		upgrade(release, LedgerDatabase.postgres(), "transaction");
	}

	@ParameterizedTest
	@FieldSource("SINCE_SECOND")
	@UsesServer("mariadb")
	void transactionOnMariaDb(Release release) throws IOException {
		upgrade(release, LedgerDatabase.mariaDb(), "transaction");
	}

	private static void upgrade(Release release, LedgerDatabase database, String backend, String... store)
			throws IOException {
		boolean fenced = !backend.equals("transaction");
		List<String> properties = new ArrayList<>(database.install(release, store));
		properties.addAll(List.of("lock.correctness.backend=" + backend,
				"lock.efficiency.backend=" + (fenced ? backend : "jdbc"), "lock.jdbc.timeout=30s"));
		try (Ledger old = new Ledger(release, release.jar(), properties)) {
			long storedToken = old.transfer();
			try (Ledger current = new Ledger(release, Release.CURRENT, properties)) {
				assertThat(current.transfer()).isGreaterThan(storedToken);
				assertExclusion(release, old, current);
				assertNamedLock(old, current, backend);
				assertSharedLock(old, current, backend);
				if (release.number() >= 4) {
					assertFourthFormat(old, current, backend);
				}
				if (release.number() >= 5) {
					assertFifthFormat(old, current, "from-old");
					assertFifthFormat(current, old, "from-current");
				}
				assertNoLostUpdate(database, old, current);
				if (fenced) {
					assertStaleTokenIsRefused(old, current);
					assertStaleTokenIsRefused(current, old);
				}
				if (release.number() >= 2) {
					assertDoneOnce(old, current, "first");
					assertDoneOnce(current, old, "second");
				}
				assertThat(current.get("/actuator/health")).contains("\"UP\"");
				assertThat(current.get("/beans").lines())
					.containsAll(old.get("/beans").lines().filter((name) -> !WITHDRAWN_BEANS.contains(name)).toList());
			}
		}
	}

	private static void assertExclusion(Release release, Ledger old, Ledger current) {
		// The first release has other names for keys that need a hash
		String longKey = "x".repeat((release.number() == 1) ? 150 : 300);
		for (String key : List.of("job", "Zoë/{50%}: a\n\uD83D\uDD12", longKey)) {
			for (LockMode mode : LockMode.values()) {
				List<Long> tokens = List.of(exclude(old, current, key, mode), exclude(current, old, key, mode),
						exclude(old, current, key, mode));
				if (mode == LockMode.CORRECTNESS) {
					assertThat(tokens).isSorted().doesNotHaveDuplicates();
				}
			}
		}
	}

	private static void assertNamedLock(Ledger other, Ledger holder, String backend) {
		String acquire = "/named/acquire?key=draft&name={n}";
		if (!WITH_NAMED_LOCKS.contains(backend)) {
			assertThat(holder.get(acquire, "ann")).contains("'" + backend + "' cannot keep a lock for a name");
			return;
		}
		// The first release has room for 64 characters of an owner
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

	/** The named locks, readers and submissions that the old instance stores. */
	private static void assertFourthFormat(Ledger old, Ledger current, String backend) {
		assertNamedLock(current, old, backend);
		assertSharedLock(current, old, backend);
		if (WITH_NAMED_LOCKS.contains(backend)) {
			assertThat(old.get("/named/acquire?key=page&name=ann")).isEqualTo("ann");
			assertThat(current.get("/named/acquire?key=page&name=bob")).contains("LockNotAcquiredException");
			assertThat(current.get("/named/release?key=page&name=ann")).isEqualTo("true");
		}
		if (WITH_SHARED_LOCKS.contains(backend)) {
			assertThat(List.of(old.get("/shared/acquire?key=rates"), current.get("/shared/acquire?key=rates")))
				.containsOnly("shared");
		}
		assertThat(List.of(old.submit("first"), current.submit("second"))).containsOnly("accepted");
		assertThat(List.of(current.submit("first"), old.submit("second")))
			.allMatch((response) -> response.contains("LockNotAcquiredException"));
		assertSubmissions(old, current, "from-old");
		assertSubmissions(current, old, "from-current");
		// The fourth release takes these two for one user
		assertThat(Stream.of("1", "2")
			.map((member) -> current.submit("/submit/body", "vote", Map.of("Login", "gateway", "X-Member", member))))
			.containsOnly("accepted");
	}

	/** The digest of a request, and the label in the owner of the second lock. */
	private static void assertFifthFormat(Ledger first, Ledger second, String order) {
		Map<String, String> user = Map.of("Login", "ann");
		assertThat(first.submit("/submit/stamped", order, user)).isEqualTo("accepted");
		assertThat(second.submit("/submit/stamped", order, user)).as("only the digests are equal")
			.contains("LockNotAcquiredException");
		assertThat(first.submit("/submit/body", order, Map.of("Login", "gateway", "X-Member", "1")))
			.isEqualTo("accepted");
		assertThat(second.submit("/submit/body", order, Map.of("Login", "gateway", "X-Member", "2")))
			.as("only the labels differ")
			.isEqualTo("accepted");
	}

	private static void assertSubmissions(Ledger first, Ledger second, String order) {
		for (String login : List.of("Login", "Authorization", "satoken")) {
			for (String path : List.of("/submit/body", "/submit/list")) {
				Map<String, String> user = Map.of(login, "ann");
				assertThat(first.submit(path, order + login, user)).isEqualTo("accepted");
				assertThat(second.submit(path, order + login, user)).as("%s %s %s", order, login, path)
					.contains("LockNotAcquiredException");
			}
		}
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

	private static void assertDoneOnce(Ledger first, Ledger second, String id) {
		for (String period : List.of("forever", "duration", "cron")) {
			assertThat(first.get("/once/{p}?id={i}", period, id)).isEqualTo("done");
			assertThat(second.get("/once/{p}?id={i}", period, id)).contains("WorkAlreadyDoneException");
		}
	}

}
