package org.lockspring.redis;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.testing.RedisCluster;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.RedisOperations;
import org.springframework.data.redis.core.SessionCallback;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

@UsesServer("redis")
class RedisFencingGuardTests {

	private static final String NAME = "app:{stock:7}";

	private static final String KEY = "left:{stock:7}";

	private static final long ABOVE_DOUBLE = (1L << 53) + 1;

	private static RedisDriver.Process process;

	private static StringRedisTemplate redis;

	private final FencingToken older = new FencingToken(ABOVE_DOUBLE, "a b:c");

	private final FencingToken newer = new FencingToken(ABOVE_DOUBLE + 1, "b");

	private final RedisFencingGuard guard = new RedisFencingGuard(process.connections());

	private final FencedRedisWrites writes = this.guard.writes(NAME, this.older);

	@BeforeAll
	static void connect() {
		process = RedisDriver.LETTUCE.process(RedisServer.shared().port());
		redis = new StringRedisTemplate(process.connections());
	}

	@AfterAll
	static void disconnect() {
		process.close();
	}

	@BeforeEach
	void flush() {
		RedisServer.shared().flush();
	}

	@Test
	void everyWriteWorksWithTheNewestToken() {
		this.guard.claim(NAME, this.older);
		this.writes.set(KEY, "5");
		assertThat(redis.opsForValue().get(KEY)).isEqualTo("5");
		assertThat(this.writes.increment(KEY, -2)).isEqualTo(3);
		assertThat(this.writes.setIfAbsent(KEY, "6")).isFalse();
		assertThat(this.writes.delete(KEY, "x{stock:7}")).isOne();
		assertThat(this.writes.setIfAbsent(KEY, "6", Duration.ofMinutes(1))).isTrue();
		assertThat(redis.getExpire(KEY)).isBetween(1L, 60L);
		this.writes.set(KEY, "7", Duration.ofMinutes(5));
		assertThat(redis.getExpire(KEY, TimeUnit.MINUTES)).isBetween(3L, 5L);
		this.writes.delete(KEY);
		this.writes.putHash(KEY, Map.of("red", "1", "blue", "2"));
		assertThat(this.writes.incrementHash(KEY, "red", 10)).isEqualTo(11);
		assertThat(this.writes.deleteHash(KEY, "blue", "green")).isOne();
		assertThat(redis.opsForHash().entries(KEY)).isEqualTo(Map.of("red", "11"));
	}

	@Test
	void emptyWritesDoNothing() {
		this.guard.claim(NAME, this.older);
		this.writes.putHash(KEY, Map.of());
		assertThat(this.writes.deleteHash(KEY)).isZero();
		assertThat(this.writes.delete()).isZero();
		assertThat(redis.keys("*")).containsExactly(NAME + ":claim");
	}

	@Test
	void scriptGetsItsOwnKeysAndArguments() {
		this.guard.claim(NAME, this.older);
		RedisScript<String> script = RedisScript
			.of("return #KEYS .. KEYS[1] .. #ARGV .. table.concat(ARGV, ',') .. tostring(KEYS[2])", String.class);
		assertThat(this.writes.execute(script, List.of(KEY), "a", 1)).isEqualTo("1" + KEY + "2a,1nil");
		assertThat(this.writes.execute(script, List.of("x", "y", "z"))).isEqualTo("3x0y");
		assertThat(this.writes.<String>execute(RedisScript.of("return false", String.class), List.of())).isNull();
	}

	@Test
	void nothingIsWrittenAfterTheNextHolderHasClaimed() {
		this.guard.claim(NAME, this.older);
		this.writes.set(KEY, "5");
		this.guard.claim(NAME, this.newer);
		assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> this.writes.set(KEY, "6"))
			.satisfies((ex) -> assertThat(ex.getNewest()).isEqualTo(this.newer));
		assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> this.writes.delete(KEY));
		assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> this.writes.increment(KEY, 1));
		assertThat(redis.opsForValue().get(KEY)).isEqualTo("5");
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> this.guard.claim(NAME, this.older));
	}

	@Test
	void largerNumberOfDigitsIsNewer() {
		this.guard.claim(NAME, new FencingToken(9, "a"));
		this.guard.claim(NAME, new FencingToken(10, "b"));
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> this.guard.claim(NAME, new FencingToken(9, "a")));
	}

	@Test
	void equalTokenOfAnotherAcquisitionIsRefused() {
		this.guard.claim(NAME, this.older);
		this.guard.claim(NAME, this.older);
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> this.guard.claim(NAME, new FencingToken(ABOVE_DOUBLE, "other")))
			.withMessageContaining("two acquisitions");
	}

	@Test
	void claimThatRedisHasLostProtectsNoWrite() {
		this.guard.claim(NAME, this.older);
		redis.delete(NAME + ":claim");
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> this.writes.set(KEY, "5"))
			.withMessageContaining("Nothing was written");
		assertThat(redis.hasKey(KEY)).isFalse();
	}

	@Test
	void numbersAboveThoseOfLuaAreExact() {
		this.guard.claim(NAME, this.older);
		assertThat(this.writes.increment(KEY, ABOVE_DOUBLE)).isEqualTo(ABOVE_DOUBLE);
		assertThat(this.writes.incrementHash("h", "f", ABOVE_DOUBLE)).isEqualTo(ABOVE_DOUBLE);
	}

	@Test
	void transactionOfTheCallerIsNotJoined() {
		this.guard.claim(NAME, this.older);
		redis.execute(new SessionCallback<List<Object>>() {

			@Override
			public <K, V> List<Object> execute(RedisOperations<K, V> session) {
				session.multi();
				RedisFencingGuardTests.this.writes.set(KEY, "5");
				assertThat(RedisFencingGuardTests.this.writes.increment(KEY, 1)).isEqualTo(6);
				return session.exec();
			}

		});
	}

	@Test
	void jedisWorksToo() {
		try (RedisDriver.Process jedis = RedisDriver.JEDIS.process(RedisServer.shared().port())) {
			RedisFencingGuard other = new RedisFencingGuard(jedis.connections());
			other.claim(NAME, this.older);
			assertThat(other.writes(NAME, this.older).increment(KEY, 3)).isEqualTo(3);
			this.guard.claim(NAME, this.newer);
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> other.writes(NAME, this.older).set(KEY, "6"));
		}
	}

	@Test
	void errorsOfRedisKeepTheirType() {
		this.guard.claim(NAME, this.older);
		this.writes.set(KEY, "text");
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.writes.increment(KEY, 1))
			.withStackTraceContaining("not an integer");
		redis.opsForHash().put("other:claim", "a", "b");
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> this.guard.claim("other", this.older))
			.withMessageContainingAll("'other'", "Something else uses this key");
	}

	@Test
	void redisThatDoesNotAnswerIsUnavailable() {
		LettuceConnectionFactory nowhere = Connections.lettuce(1, Duration.ofSeconds(1));
		RedisFencingGuard lost = new RedisFencingGuard(nowhere);
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> lost.claim(NAME, this.older))
			.satisfies((ex) -> assertThat(ex.isRetryable()).isTrue());
		nowhere.destroy();
	}

	@Test
	@Tag("slow")
	void keysOfAClusterNeedTheHashTagOfTheLock() {
		try (RedisCluster cluster = RedisCluster.start()) {
			LettuceConnectionFactory connections = new LettuceConnectionFactory(
					new RedisClusterConfiguration(cluster.nodes().stream().map(RedisServer::toString).toList()));
			connections.afterPropertiesSet();
			connections.start();
			RedisFencingGuard clustered = new RedisFencingGuard(connections);
			clustered.claim(NAME, this.older);
			FencedRedisWrites writes = clustered.writes(NAME, this.older);
			assertThat(writes.increment(KEY, 5)).isEqualTo(5);
			assertThatIllegalArgumentException().isThrownBy(() -> writes.set("left:7", "5"))
				.withMessageContaining("{stock:7}");
			connections.destroy();
		}
	}

	@Test
	void retentionIsChecked() {
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> new RedisFencingGuard(process.connections(), Duration.ZERO));
	}

}
