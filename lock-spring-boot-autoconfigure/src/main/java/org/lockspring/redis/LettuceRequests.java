package org.lockspring.redis;

import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

import io.lettuce.core.AbstractRedisAsyncCommands;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.SetArgs;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.cluster.api.async.RedisClusterAsyncCommands;
import org.lockspring.internal.Timeouts;

import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.RedisSystemException;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.ReturnType;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConverters;
import org.springframework.data.redis.connection.lettuce.LettuceExceptionConverter;
import org.springframework.data.redis.core.script.RedisScript;

/**
 * The requests of the locks in Lettuce's own API, each with its time limit. Lettuce's
 * default of a minute exceeds the ttl, so a holder would lose its lock while it waits for
 * one renewal. The JVM loads this class only if Lettuce is present.
 */
final class LettuceRequests {

	/** Replaces Lettuce's default. */
	static final Duration LIMIT = Duration.ofSeconds(3);

	private LettuceRequests() {
	}

	static Request<Boolean> set(byte[] key, byte[] value, long ttlMillis) {
		return (commands) -> limit(commands, commands.set(key, value, SetArgs.Builder.nx().px(ttlMillis)))
			.thenApply(Objects::nonNull);
	}

	static Request<Optional<byte[]>> setAndGet(byte[] key, byte[] value, long ttlMillis) {
		return (commands) -> limit(commands, commands.setGet(key, value, SetArgs.Builder.nx().px(ttlMillis)))
			.thenApply(Optional::ofNullable);
	}

	static <T> Request<T> evaluate(RedisScript<T> script, boolean known, int keys, byte[][] keysAndArgs) {
		ScriptOutputType type = LettuceConverters.toScriptOutputType(ReturnType.fromJavaType(script.getResultType()));
		byte[][] keysOnly = Arrays.copyOf(keysAndArgs, keys);
		byte[][] args = Arrays.copyOfRange(keysAndArgs, keys, keysAndArgs.length);
		return (commands) -> limit(commands, known ? commands.<T>evalsha(script.getSha1(), type, keysOnly, args)
				: commands.<T>eval(script.getScriptAsString(), type, keysOnly, args));
	}

	/** Lettuce neither sends nor resends a command that has timed out here. */
	private static <T> CompletableFuture<T> limit(RedisClusterAsyncCommands<byte[], byte[]> commands,
			RedisFuture<T> answer) {
		StatefulConnection<?, ?> connection = ((AbstractRedisAsyncCommands<?, ?>) commands).getConnection();
		CompletableFuture<T> future = answer.toCompletableFuture();
		if (hasDefaultTimeout(connection)) {
			return Timeouts.limit(future, LIMIT);
		}
		return (connection.getOptions().getTimeoutOptions().isTimeoutCommands() || connection.getTimeout().isZero())
				? future : Timeouts.limit(future, connection.getTimeout());
	}

	static boolean hasDefaultTimeout(RedisConnection connection) {
		return hasDefaultTimeout(LettuceProbe.stateful(connection));
	}

	private static boolean hasDefaultTimeout(StatefulConnection<?, ?> connection) {
		TimeoutOptions options = connection.getOptions().getTimeoutOptions();
		return connection.getTimeout().equals(RedisURI.DEFAULT_TIMEOUT_DURATION)
				&& (!options.isTimeoutCommands() || options.isApplyConnectionTimeout());
	}

	/**
	 * Return how long to wait for a new connection. A short timeout is meant for one
	 * request, and a connection needs several.
	 */
	static Duration connectLimit(LettuceConnectionFactory factory) {
		Duration timeout = factory.getClientConfiguration().getCommandTimeout();
		return (timeout.equals(RedisURI.DEFAULT_TIMEOUT_DURATION) || timeout.compareTo(LIMIT) < 0) ? LIMIT : timeout;
	}

	@SuppressWarnings("unchecked")
	static RedisClusterAsyncCommands<byte[], byte[]> commands(RedisConnection connection) {
		return (RedisClusterAsyncCommands<byte[], byte[]>) connection.getNativeConnection();
	}

	/** A command, for any connection. */
	interface Request<T> extends Function<RedisClusterAsyncCommands<byte[], byte[]>, CompletableFuture<T>> {

		/** Wait for the response, and fail as Spring Data's commands do. */
		default T await(RedisConnection connection) {
			try {
				return apply(commands(connection)).join();
			}
			catch (CompletionException ex) {
				DataAccessException known = (ex.getCause() instanceof Exception cause)
						? new LettuceExceptionConverter().convert(cause) : null;
				throw (known != null) ? known : new RedisSystemException("The command has failed", ex);
			}
		}

	}

}
