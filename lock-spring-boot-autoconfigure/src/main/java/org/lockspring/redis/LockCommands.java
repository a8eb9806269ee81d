package org.lockspring.redis;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisScriptingCommands;
import org.springframework.data.redis.connection.RedisStringCommands.SetOption;
import org.springframework.data.redis.connection.ReturnType;
import org.springframework.data.redis.connection.jedis.JedisClusterConnection;
import org.springframework.data.redis.connection.jedis.JedisConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettucePoolingClientConfiguration;
import org.springframework.data.redis.core.script.RedisScript;
import org.springframework.data.redis.core.types.Expiration;

/**
 * Sends commands over the application's own connections, but never over one that is bound
 * to a transaction, as a {@code RedisTemplate} would. Each command is one round trip.
 * <p>
 * This class works with any client and blocks until Redis has answered.
 */
class LockCommands {

	/**
	 * The pauses during the migration of a slot, in milliseconds. Together they last a
	 * second.
	 */
	private static final long FIRST_PAUSE = 2;

	private static final long LAST_PAUSE = 512;

	private final RedisConnectionFactory connectionFactory;

	/** The scripts that the server has run before, so that their digests suffice. */
	private final Set<RedisScript<?>> cached = ConcurrentHashMap.newKeySet();

	private final StoppedFactory stopped;

	private volatile boolean answered;

	LockCommands(RedisConnectionFactory connectionFactory) {
		this.connectionFactory = connectionFactory;
		this.stopped = new StoppedFactory(connectionFactory);
	}

	final StoppedFactory stopped() {
		return this.stopped;
	}

	/** Return whether Redis has ever responded to a command. */
	final boolean wasAnswered() {
		return this.answered;
	}

	/** Return whether a command can be sent before the previous one is answered. */
	boolean isAsynchronous() {
		return false;
	}

	static LockCommands create(RedisConnectionFactory connectionFactory) {
		return (connectionFactory instanceof LettuceConnectionFactory lettuce && (lettuce.getShareNativeConnection()
				|| lettuce.getClientConfiguration() instanceof LettucePoolingClientConfiguration))
						? new LettuceCommands(lettuce) : new LockCommands(connectionFactory);
	}

	/**
	 * Send {@code SET key value NX PX ttl}.
	 * @return whether the key did not exist
	 */
	final CompletableFuture<Boolean> setIfAbsent(String key, String value, long ttlMillis) {
		return call(key, () -> set(key, bytes(value), ttlMillis));
	}

	/**
	 * Send {@code SET key value NX PX ttl GET}. It fails with an
	 * {@link UnsupportedOperationException} if the client is unknown.
	 * @return the value that the key had
	 */
	final CompletableFuture<Optional<String>> setIfAbsentAndGet(String key, String value, long ttlMillis) {
		return call(key, () -> setAndGet(key, bytes(value), ttlMillis))
			.thenApply((held) -> held.map((text) -> new String(text, StandardCharsets.UTF_8)));
	}

	/**
	 * Run a script. The server receives its text only if it does not know the script.
	 * @param keys the number of keys at the beginning of {@code keysAndArgs}
	 */
	final <T> CompletableFuture<T> run(RedisScript<T> script, int keys, String... keysAndArgs) {
		return send(script, FIRST_PAUSE, keys, keysAndArgs);
	}

	/**
	 * As {@link #run}, but fails at once with {@link RedisFailure#MIGRATING}, for a
	 * caller that can go on with one key at a time.
	 */
	final <T> CompletableFuture<T> runUnlessMigrating(RedisScript<T> script, int keys, String... keysAndArgs) {
		return send(script, Long.MAX_VALUE, keys, keysAndArgs);
	}

	private <T> CompletableFuture<T> send(RedisScript<T> script, long pause, int keys, String[] keysAndArgs) {
		byte[][] bytes = new byte[keysAndArgs.length][];
		Arrays.setAll(bytes, (i) -> bytes(keysAndArgs[i]));
		boolean known = this.cached.contains(script);
		String name = keysAndArgs[0];
		CompletableFuture<T> answer = untilMigrated(name, () -> evaluate(name, script, known, keys, bytes), pause)
			.exceptionallyCompose((ex) -> RedisFailure.UNKNOWN_SCRIPT.isIn(ex)
					? untilMigrated(name, () -> evaluate(name, script, false, keys, bytes), pause)
					: CompletableFuture.failedFuture(ex));
		return known ? answer : answer.thenApply((result) -> {
			this.cached.add(script);
			return result;
		});
	}

	/**
	 * The clients follow a slot that has moved, but do not repeat a command while it
	 * moves.
	 */
	private <T> CompletableFuture<T> untilMigrated(String name, Supplier<CompletableFuture<T>> command, long pause) {
		return call(name, command).exceptionallyCompose((ex) -> (pause <= LAST_PAUSE && RedisFailure.MIGRATING.isIn(ex))
				? after(pause, () -> untilMigrated(name, command, 2 * pause)) : CompletableFuture.failedFuture(ex));
	}

	/** Send a command after a pause in milliseconds. */
	<T> CompletableFuture<T> after(long pause, Supplier<CompletableFuture<T>> command) {
		LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pause));
		return command.get();
	}

	private <T> CompletableFuture<T> call(String name, Supplier<CompletableFuture<T>> command) {
		CompletableFuture<T> sent;
		try {
			sent = command.get();
		}
		catch (RuntimeException | Error ex) {
			sent = CompletableFuture.failedFuture(ex);
		}
		return sent.whenComplete((answer, ex) -> {
			if (!this.answered && (ex == null || RedisFailure.ANSWERED.isIn(ex))) {
				this.answered = true;
			}
			if (ex != null) {
				failed(name, ex);
			}
		});
	}

	@SuppressWarnings("deprecation") // Spring Data Redis 4.0 lacks the new method
	CompletableFuture<Boolean> set(String name, byte[] value, long ttlMillis) {
		try (RedisConnection connection = this.connectionFactory.getConnection()) {
			if (needsLimit(connection)) {
				return CompletableFuture
					.completedFuture(LettuceRequests.set(bytes(name), value, ttlMillis).await(connection));
			}
			return CompletableFuture.completedFuture(Boolean.TRUE.equals(connection.stringCommands()
				.set(bytes(name), value, Expiration.milliseconds(ttlMillis), SetOption.SET_IF_ABSENT)));
		}
	}

	CompletableFuture<Optional<byte[]>> setAndGet(String name, byte[] value, long ttlMillis) {
		try (RedisConnection connection = this.connectionFactory.getConnection()) {
			if (connection instanceof LettuceConnection) {
				return CompletableFuture
					.completedFuture(LettuceRequests.setAndGet(bytes(name), value, ttlMillis).await(connection));
			}
			if (connection instanceof JedisConnection || connection instanceof JedisClusterConnection) {
				return CompletableFuture
					.completedFuture(JedisRequests.setAndGet(connection, bytes(name), value, ttlMillis));
			}
			throw new UnsupportedOperationException("The client is neither Lettuce nor Jedis");
		}
	}

	/**
	 * Send {@code EVALSHA} if the server knows the script, otherwise {@code EVAL}.
	 * @param name the first key
	 */
	<T> CompletableFuture<T> evaluate(String name, RedisScript<T> script, boolean known, int keys,
			byte[][] keysAndArgs) {
		ReturnType type = ReturnType.fromJavaType(script.getResultType());
		try (RedisConnection connection = this.connectionFactory.getConnection()) {
			if (needsLimit(connection)) {
				return CompletableFuture
					.completedFuture(LettuceRequests.evaluate(script, known, keys, keysAndArgs).await(connection));
			}
			RedisScriptingCommands commands = connection.scriptingCommands();
			T answer = known ? commands.evalSha(script.getSha1(), type, keys, keysAndArgs)
					: commands.eval(bytes(script.getScriptAsString()), type, keys, keysAndArgs);
			return CompletableFuture.completedFuture(Objects.requireNonNull(answer));
		}
	}

	/** Jedis's default of 2 s is short enough. */
	private static boolean needsLimit(RedisConnection connection) {
		return connection instanceof LettuceConnection && LettuceRequests.hasDefaultTimeout(connection);
	}

	void failed(String name, Throwable failure) {
	}

	void close() {
	}

	static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

}
