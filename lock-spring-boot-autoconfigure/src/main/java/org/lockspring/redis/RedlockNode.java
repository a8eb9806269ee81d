package org.lockspring.redis;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.StringCodec;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.ReturnType;
import org.springframework.data.redis.connection.lettuce.LettuceConverters;
import org.springframework.data.redis.core.script.RedisScript;
import org.springframework.util.StringUtils;

/**
 * One of the independent servers and its dedicated connection. The client sends a request
 * at most once: if the connection ends, its requests fail, and the next request opens
 * another connection.
 */
final class RedlockNode {

	private static final long RECONNECT_INTERVAL = Duration.ofMillis(500).toNanos();

	/** The connection is closed if Redis has not answered its requests for this time. */
	private static final long MAX_SILENCE = Duration.ofSeconds(1).toNanos();

	private final RedlockNodes nodes;

	private final RedisClient client;

	private final RedisURI uri;

	private final AtomicInteger pending = new AtomicInteger();

	private volatile long silentSince;

	private @Nullable CompletableFuture<Connection> connection;

	private long connectedAt;

	RedlockNode(RedlockNodes nodes, RedisClient client, RedisURI uri) {
		this.nodes = nodes;
		this.client = client;
		this.uri = uri;
	}

	String address() {
		return RedlockSettings.address(this.uri);
	}

	/**
	 * Run a script, whose last argument is the run id of the server. The answer may never
	 * arrive.
	 */
	<T> CompletableFuture<T> run(RedisScript<T> script, String[] keys, String... args) {
		return connection()
			.thenCompose((open) -> run(open.redis(), script, keys, StringUtils.addStringToArray(args, open.runId())))
			.whenComplete((answer, ex) -> this.nodes.answered(this, ex == null));
	}

	<T> CompletableFuture<T> run(StatefulRedisConnection<String, String> redis, RedisScript<T> script, String[] keys,
			String... args) {
		ScriptOutputType type = LettuceConverters.toScriptOutputType(ReturnType.fromJavaType(script.getResultType()));
		if (this.pending.getAndIncrement() == 0) {
			this.silentSince = System.nanoTime();
		}
		return redis.async()
			.<T>evalsha(script.getSha1(), type, keys, args)
			.toCompletableFuture()
			.exceptionallyCompose((ex) -> RedisFailure.UNKNOWN_SCRIPT.isIn(ex)
					? redis.async().<T>eval(script.getScriptAsString(), type, keys, args).toCompletableFuture()
					: CompletableFuture.failedFuture(ex))
			.whenComplete((answer, ex) -> {
				this.silentSince = System.nanoTime();
				this.pending.decrementAndGet();
			});
	}

	/** Ask the server for its memory settings. */
	CompletableFuture<String> info() {
		return connection().thenCompose((open) -> open.redis().async().info());
	}

	/** Return the current connection, which may not be open yet. */
	synchronized CompletableFuture<Connection> connection() {
		CompletableFuture<Connection> current = this.connection;
		long now = System.nanoTime();
		if (current != null && (current.isCompletedExceptionally() ? now - this.connectedAt < RECONNECT_INTERVAL
				: !current.isDone() || current.join().redis().isOpen())) {
			return current;
		}
		this.connectedAt = now;
		CompletableFuture<Connection> opened = CompletableFuture.completedFuture(this.uri)
			.thenCompose((address) -> this.client.connectAsync(StringCodec.UTF8, address))
			.thenCompose((redis) -> this.nodes.admit(this, redis)
				.thenApply((runId) -> new Connection(redis, runId))
				.whenComplete((admitted, ex) -> {
					if (ex != null) {
						var unused = redis.closeAsync();
					}
				}));
		this.connection = opened;
		return opened;
	}

	synchronized void timedOut() {
		this.nodes.answered(this, false);
		if (this.connection != null && this.pending.get() > 0 && System.nanoTime() - this.silentSince > MAX_SILENCE) {
			var unused = this.connection.thenCompose((silent) -> silent.redis().closeAsync());
		}
	}

	/** A connection, and the run id of the server to which it was opened. */
	record Connection(StatefulRedisConnection<String, String> redis, String runId) {

	}

}
