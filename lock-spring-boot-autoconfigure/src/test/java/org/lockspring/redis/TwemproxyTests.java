package org.lockspring.redis;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.lettuce.core.AbstractRedisAsyncCommands;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.MaintNotificationsConfig;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.RedisURI;
import io.lettuce.core.protocol.ProtocolVersion;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.LockEntry.Renewal;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.Twemproxy;
import org.lockspring.testing.UsesServer;
import org.springframework.context.Lifecycle;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.util.ClassUtils;
import redis.clients.jedis.ClientSetInfoConfig;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

/** Locks and fenced writes behind a proxy that spreads the keys over two servers. */
@Tag("slow")
@UsesServer({ "redis", "twemproxy" })
class TwemproxyTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private static final FencingToken TOKEN = new FencingToken(1, "a");

	private static final String STOCK = "app:{stock:7}";

	private Twemproxy proxy;

	private RedisDriver.Process process;

	private RedisLockBackend backend;

	private StringRedisTemplate redis;

	static Stream<Arguments> setups() {
		return Stream.of(RedisDriver.values())
			.flatMap((driver) -> Stream.of(Arguments.of(driver, true), Arguments.of(driver, false)));
	}

	private void start(RedisDriver driver, boolean hashTag) {
		this.proxy = new Twemproxy(hashTag);
		RedisStandaloneConfiguration address = new RedisStandaloneConfiguration("127.0.0.1", this.proxy.port());
		RedisConnectionFactory factory = (driver == RedisDriver.LETTUCE) ? lettuce(address) : jedis(address);
		((Lifecycle) factory).start();
		this.backend = new RedisLockBackend(factory, Duration.ofDays(7), "proxy");
		this.process = new RedisDriver.Process(factory, this.backend);
		this.redis = new StringRedisTemplate(factory);
	}

	/** Without HELLO and CLIENT, or no application could connect. */
	private static RedisConnectionFactory lettuce(RedisStandaloneConfiguration address) {
		return new LettuceConnectionFactory(address,
				LettuceClientConfiguration.builder().commandTimeout(TIMEOUT).shutdownTimeout(Duration.ZERO).build()) {

			@Override
			protected AbstractRedisClient createClient() {
				RedisURI uri = RedisURI.create(getHostName(), getPort());
				uri.setLibraryName("");
				uri.setLibraryVersion("");
				RedisClient client = RedisClient.create(uri);
				ClientOptions.Builder options = ClientOptions.builder().protocolVersion(ProtocolVersion.RESP2);
				// Since Lettuce 7
				if (ClassUtils.isPresent("io.lettuce.core.MaintNotificationsConfig", null)) {
					options.maintNotificationsConfig(MaintNotificationsConfig.disabled());
				}
				client.setOptions(options.build());
				return client;
			}

		};
	}

	@SuppressWarnings("deprecation") // Spring Data Redis 4.0 lacks the new method
	private static RedisConnectionFactory jedis(RedisStandaloneConfiguration address) {
		JedisConnectionFactory factory = new JedisConnectionFactory(address,
				JedisClientConfiguration.builder()
					.customize((client) -> client.clientSetInfoConfig(ClientSetInfoConfig.DISABLED))
					.readTimeout(TIMEOUT)
					.usePooling()
					.build());
		factory.afterPropertiesSet();
		return factory;
	}

	private static AtomicInteger countDisconnects(RedisConnectionFactory factory) {
		AtomicInteger disconnects = new AtomicInteger();
		try (RedisConnection connection = factory.getConnection()) {
			if (connection.getNativeConnection() instanceof AbstractRedisAsyncCommands<?, ?> shared) {
				shared.getConnection().addListener(new RedisConnectionStateListener() {

					@Override
					public void onRedisDisconnected(RedisChannelHandler<?, ?> handler) {
						disconnects.incrementAndGet();
					}

				});
			}
		}
		return disconnects;
	}

	@AfterEach
	void close() {
		this.process.close();
		this.proxy.close();
	}

	@ParameterizedTest
	@MethodSource("setups")
	void batchRenewsTheEntriesOfBothServers(RedisDriver driver, boolean hashTag) {
		start(driver, hashTag);
		List<Renewal> renewals = acquireOnBothServers();
		this.redis.delete(name(0));
		this.redis.opsForValue().set(name(1), "another's");
		List<CompletionStage<Ownership>> answers = this.backend.renewAll(renewals);
		assertThat(answers.get(0)).succeedsWithin(TIMEOUT).isEqualTo(Ownership.EXPIRED);
		assertThat(answers.get(1)).succeedsWithin(TIMEOUT).isEqualTo(Ownership.TAKEN);
		for (int i = 2; i < answers.size(); i++) {
			assertThat(answers.get(i)).succeedsWithin(TIMEOUT).isEqualTo(Ownership.HELD);
			assertThat(this.redis.getExpire(name(i))).isGreaterThan(LongTtl.VALUE.toSeconds());
		}
		assertThat(this.backend.renewalBatchSize()).isOne();
	}

	@ParameterizedTest
	@EnumSource
	void serverThatIsDownCostsOnlyItsOwnLocks(RedisDriver driver) {
		start(driver, true);
		List<Renewal> renewals = acquireOnBothServers();
		RedisServer first = this.proxy.serverOf(name(0));
		int[] others = IntStream.range(0, 16).filter((i) -> !this.proxy.serverOf(name(i)).equals(first)).toArray();
		first.kill();
		List<CompletionStage<Ownership>> answers = this.backend.renewAll(renewals);
		assertThat(answers.get(0)).failsWithin(TIMEOUT);
		for (int i : others) {
			assertThat(answers.get(i)).succeedsWithin(TIMEOUT).isEqualTo(Ownership.HELD);
		}
	}

	/** A reconnect would not help, and could repeat the writes to the other server. */
	@Test
	void serverThatIsAReplicaDoesNotCostTheApplicationItsConnection() {
		start(RedisDriver.LETTUCE, true);
		acquireOnBothServers();
		RedisServer replica = this.proxy.serverOf(name(0));
		String healthy = name(IntStream.range(0, 16)
			.filter((i) -> !this.proxy.serverOf(name(i)).equals(replica))
			.findFirst()
			.orElseThrow());
		AtomicInteger disconnects = countDisconnects(this.redis.getConnectionFactory());
		replica.command("REPLICAOF", "127.0.0.1", String.valueOf(this.proxy.serverOf(healthy).port()));

		// Until two rounds of probes have been refused
		await().until(() -> {
			assertThat(this.backend.raiseToken(name(0), 1)).failsWithin(TIMEOUT);
			assertThat(disconnects).hasValue(0);
			return replica.info("cmdstat_del").matches(".*rejected_calls=([4-9]|\\d\\d+),.*");
		});

		assertThat(this.redis.delete(healthy)).isTrue();
	}

	@ParameterizedTest
	@MethodSource("setups")
	void raisedCounterIsTheOneThatTheLockUses(RedisDriver driver, boolean hashTag) {
		start(driver, hashTag);
		long token = (1L << 52) - 10;
		for (int i = 0; i < 16; i++) {
			assertThat(this.backend.raiseToken(name(i), token)).succeedsWithin(TIMEOUT);
			assertThat(acquire(i, LockMode.CORRECTNESS).fencingToken().value()).isEqualTo(token + 1);
		}
	}

	@ParameterizedTest
	@CsvSource({ "LETTUCE, false", "LETTUCE, true", "JEDIS, false", "JEDIS, true" })
	void checksLeaveTheApplicationsConnectionAlone(RedisDriver driver, boolean wrapped) {
		start(driver, true);
		RedisConnectionFactory factory = this.process.connections();
		AtomicInteger disconnects = countDisconnects(factory);
		try (RedisLockBackend checked = new RedisLockBackend(wrapped ? new UnboundConnectionFactory(factory) : factory,
				Duration.ofDays(7), "proxy")) {
			assertThat(checked.assumptions(LockMode.EFFICIENCY)).anyMatch((each) -> each.evidence().contains("proxy"));
			List<String> probes = this.proxy.droppedCommands();
			assertThat(checked.assumptions(LockMode.CORRECTNESS))
				.allMatch((each) -> each.finding() == Assumption.Finding.UNCHECKED)
				.anyMatch((each) -> each.remedy().contains("auto_eject_hosts"));
			assertThat(this.redis.hasKey("other")).isFalse();
			assertThat(this.proxy.droppedCommands()).containsOnly("TIME").isEqualTo(probes);
			assertThat(disconnects).hasValue(0);
		}
	}

	@ParameterizedTest
	@MethodSource("setups")
	void callerWaitsForSeveralLocksWithoutSignals(RedisDriver driver, boolean hashTag) {
		start(driver, hashTag);
		LockEntry other = acquire(7, LockMode.CORRECTNESS);
		List<LockRequest> requests = IntStream.range(0, 16)
			.mapToObj((i) -> LockRequest.of("k" + i).withMode(LockMode.CORRECTNESS).withWaitTime(Duration.ofMinutes(2)))
			.toList();
		try (LockTemplate template = new LockTemplate(this.backend, LongTtl.settings("app"))) {
			CheckedThread caller = new CheckedThread(() -> template.executeAll(requests,
					(leases) -> assertThat(this.redis.opsForValue().multiGet(names())).doesNotContainNull()));
			caller.start();
			await().until(() -> !this.proxy.droppedCommands().isEmpty());
			assertThat(other.release()).succeedsWithin(TIMEOUT).isEqualTo(Ownership.HELD);
			caller.assertSucceeds();
		}
		assertThat(this.redis.opsForValue().multiGet(names())).containsOnlyNulls();
		assertThat(this.proxy.droppedCommands()).containsOnly("TIME");
		await().until(() -> this.backend.onRelease(name(7), Thread::onSpinWait) == null);
	}

	@ParameterizedTest
	@MethodSource("setups")
	void eachLockIsFoundButNoPartialListIsReturned(RedisDriver driver, boolean hashTag) {
		start(driver, hashTag);
		acquireOnBothServers();
		assertThat(names()).allMatch((name) -> this.backend.find(name) != null);
		assertThatExceptionOfType(UnsupportedOperationException.class)
			.isThrownBy(() -> this.backend.findAll("app:{", 100))
			.withMessageContaining("several servers");
	}

	@ParameterizedTest
	@EnumSource
	void busyLocksOfBothServersAreRefused(RedisDriver driver) {
		start(driver, true);
		acquireOnBothServers();
		try (LockTemplate template = new LockTemplate(this.backend, LongTtl.settings("app"))) {
			for (int i = 0; i < 16; i++) {
				assertThat(template.tryExecute("k" + i, (lease) -> "ran")).isEmpty();
				assertThat(template.tryExecute("free" + i, (lease) -> "ran")).contains("ran");
			}
		}
		assertThat(this.proxy.droppedCommands()).isEmpty();
	}

	@ParameterizedTest
	@EnumSource
	void lookupFindsTheEntriesOfBothServers(RedisDriver driver) {
		start(driver, true);
		acquireOnBothServers();
		this.redis.delete(name(0));
		// The second round knows the servers
		for (int round = 0; round < 2; round++) {
			assertThat(this.backend.looksUpTogether(name(0))).isEqualTo(driver == RedisDriver.LETTUCE);
			assertThat(this.backend.held(names())).succeedsWithin(TIMEOUT)
				.isEqualTo(Set.copyOf(names().subList(1, 16)));
			assertThatExceptionOfType(UnsupportedOperationException.class)
				.isThrownBy(() -> this.backend.findAll("app:{", 100));
		}
	}

	@ParameterizedTest
	@EnumSource
	void writesWithTheHashTagAreFenced(RedisDriver driver) {
		start(driver, true);
		FencedRedisWrites writes = claim(TOKEN);
		List<String> keys = IntStream.range(0, 16).mapToObj((i) -> i + "{stock:7}").toList();
		keys.forEach((key) -> writes.set(key, "5"));
		assertThat(this.redis.opsForValue().multiGet(keys)).containsOnly("5");
		assertThat(writes.delete(keys.toArray(String[]::new))).isEqualTo(16);
		claim(new FencingToken(2, "b"));
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> writes.delete(keys.get(0), keys.get(1)));
	}

	@ParameterizedTest
	@MethodSource("setups")
	void writeToAKeyOfAnotherServerIsRefused(RedisDriver driver, boolean hashTag) {
		start(driver, hashTag);
		FencedRedisWrites writes = claim(TOKEN);
		names().forEach((key) -> this.redis.opsForValue().set(key, "5"));
		RedisServer claimed = this.proxy.serverOf(STOCK + ":claim");
		Map<Boolean, List<String>> keys = names().stream()
			.collect(Collectors.partitioningBy((key) -> this.proxy.serverOf(key).equals(claimed)));
		String near = keys.get(true).get(0);
		String far = keys.get(false).get(0);
		assertThatIllegalArgumentException().isThrownBy(() -> writes.delete(near, far));
		assertThatIllegalArgumentException().isThrownBy(() -> writes.delete(far, near));
		assertThatIllegalArgumentException().isThrownBy(() -> writes.set(far, "6"))
			.withMessageContainingAll("{stock:7}", "hash_tag");
		assertThat(this.redis.opsForValue().multiGet(names())).containsOnly("5");
		assertThat(claimed.command("EXISTS", far)).isEqualTo(0L);
	}

	private FencedRedisWrites claim(FencingToken token) {
		RedisFencingGuard guard = new RedisFencingGuard(this.process.connections());
		guard.claim(STOCK, token);
		return guard.writes(STOCK, token);
	}

	private List<Renewal> acquireOnBothServers() {
		List<Renewal> renewals = IntStream.range(0, 16)
			.mapToObj((i) -> new Renewal(acquire(i, (i % 2 == 0) ? LockMode.EFFICIENCY : LockMode.CORRECTNESS),
					Duration.ofHours(1)))
			.toList();
		assertThat(names().stream().map(this.proxy::serverOf).distinct()).hasSize(2);
		return renewals;
	}

	private LockEntry acquire(int i, LockMode mode) {
		return Entries.granted(this.backend, new LockAttempt(name(i), "owner" + i, mode, LongTtl.VALUE, "'k'"));
	}

	private static List<String> names() {
		return IntStream.range(0, 16).mapToObj(TwemproxyTests::name).toList();
	}

	private static String name(int i) {
		return "app:{k" + i + "}";
	}

}
