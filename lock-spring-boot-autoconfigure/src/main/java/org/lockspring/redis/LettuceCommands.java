package org.lockspring.redis;

import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;

import io.lettuce.core.AbstractRedisAsyncCommands;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.SetArgs;
import io.lettuce.core.cluster.api.async.RedisClusterAsyncCommands;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.base.thread.LibraryTimer;
import org.lockspring.internal.base.thread.Timeouts;

import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.ReturnType;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConverters;
import org.springframework.data.redis.connection.lettuce.LettucePoolingClientConfiguration;
import org.springframework.data.redis.core.script.RedisScript;

/**
 * Sends commands asynchronously over the connection that a
 * {@link LettuceConnectionFactory} shares between all callers. Redis therefore receives
 * the commands of this process in the order in which they were sent, except when the
 * locks move to a {@link SpareConnection}. The JVM loads this class only if Lettuce is
 * present.
 */
final class LettuceCommands extends LockCommands {

	private static final Log logger = LogFactory.getLog(LettuceCommands.class);

	private static final long MIN_RECONNECT_INTERVAL = Duration.ofSeconds(2).toNanos();

	private final LettuceConnectionFactory connectionFactory;

	/** The command timeout, or 0 if Lettuce itself applies one. */
	private final long timeoutMillis;

	/**
	 * This field is {@code false} for a pooled connection, which stays open after its
	 * return to the pool and may then belong to another caller.
	 */
	private final boolean reusable;

	private final FactoryConnections application;

	private final SpareConnection spare;

	private final AtomicBoolean reconnecting = new AtomicBoolean();

	private volatile long reconnectedAt = System.nanoTime() - MIN_RECONNECT_INTERVAL;

	/** Reset as soon as a command fails. */
	private volatile @Nullable RedisClusterAsyncCommands<byte[], byte[]> shared;

	LettuceCommands(LettuceConnectionFactory connectionFactory) {
		super(connectionFactory);
		this.connectionFactory = connectionFactory;
		this.application = new FactoryConnections(connectionFactory);
		this.spare = new SpareConnection(connectionFactory, this.application);
		LettuceClientConfiguration configuration = connectionFactory.getClientConfiguration();
		boolean timed = configuration.getClientOptions()
			.map((options) -> options.getTimeoutOptions().isTimeoutCommands())
			.orElse(false);
		this.timeoutMillis = timed ? 0 : configuration.getCommandTimeout().toMillis();
		this.reusable = connectionFactory.getShareNativeConnection() && !connectionFactory.getValidateConnection()
				&& !(configuration instanceof LettucePoolingClientConfiguration);
	}

	@Override
	CompletableFuture<Boolean> set(String name, byte[] value, long ttlMillis) {
		var response = send(name, (commands) -> commands.set(bytes(name), value, SetArgs.Builder.nx().px(ttlMillis)));
		return (response == null) ? super.set(name, value, ttlMillis) : response.thenApply(Objects::nonNull);
	}

	@Override
	<T> CompletableFuture<T> evaluate(String name, RedisScript<T> script, boolean known, int keys,
			byte[][] keysAndArgs) {
		ScriptOutputType type = LettuceConverters.toScriptOutputType(ReturnType.fromJavaType(script.getResultType()));
		byte[][] keysOnly = Arrays.copyOf(keysAndArgs, keys);
		byte[][] args = Arrays.copyOfRange(keysAndArgs, keys, keysAndArgs.length);
		CompletableFuture<T> response = send(name,
				(commands) -> known ? commands.evalsha(script.getSha1(), type, keysOnly, args)
						: commands.eval(script.getScriptAsString(), type, keysOnly, args));
		return (response == null) ? super.evaluate(name, script, known, keys, keysAndArgs) : response;
	}

	/**
	 * Send a request on the spare or the shared connection.
	 * @return {@code null} if each request needs a connection of its own
	 */
	private <T extends @Nullable Object> @Nullable CompletableFuture<T> send(String name,
			Function<RedisClusterAsyncCommands<byte[], byte[]>, RedisFuture<T>> request) {
		CompletableFuture<T> response = this.spare.send(name, (commands) -> withTimeout(request.apply(commands)));
		return (response == null && this.connectionFactory.getShareNativeConnection())
				? withTimeout(request.apply(sharedCommands())) : response;
	}

	private <T extends @Nullable Object> CompletableFuture<T> withTimeout(RedisFuture<T> answer) {
		CompletableFuture<T> future = answer.toCompletableFuture();
		return (this.timeoutMillis > 0) ? Timeouts.limit(future, Duration.ofMillis(this.timeoutMillis)) : future;
	}

	/** The factory may connect or send a PING, which its own event loop cannot await. */
	@Override
	<T> CompletableFuture<T> afterAnswer(Supplier<CompletableFuture<T>> command) {
		boolean mayBlock = this.reusable ? !isOpen(this.shared) : this.connectionFactory.getValidateConnection();
		return (mayBlock && !this.spare.isInUse())
				? CompletableFuture.completedFuture(command).thenComposeAsync(Supplier::get, LibraryTimer::execute)
				: command.get();
	}

	@Override
	<T> CompletableFuture<T> after(long pause, Supplier<CompletableFuture<T>> command) {
		return CompletableFuture.completedFuture(command).thenComposeAsync(Supplier::get, (task) -> {
			var unused = LibraryTimer.schedule(TimeUnit.MILLISECONDS.toNanos(pause), task);
		});
	}

	private static boolean isOpen(@Nullable RedisClusterAsyncCommands<byte[], byte[]> commands) {
		return commands instanceof AbstractRedisAsyncCommands<byte[], byte[]> known && known.getConnection().isOpen();
	}

	/**
	 * The factory is asked only if necessary, because it creates a connection object
	 * whose cost for the client is about that of a command.
	 */
	@SuppressWarnings("unchecked")
	private RedisClusterAsyncCommands<byte[], byte[]> sharedCommands() {
		RedisClusterAsyncCommands<byte[], byte[]> last = this.shared;
		if (last != null && isOpen(last)) {
			return last;
		}
		try (RedisConnection connection = this.connectionFactory.getConnection()) {
			RedisClusterAsyncCommands<byte[], byte[]> current = (RedisClusterAsyncCommands<byte[], byte[]>) connection
				.getNativeConnection();
			this.shared = this.reusable ? current : null;
			return current;
		}
	}

	/** Leave a connection that is silent, or leads to a replica. */
	@Override
	void failed(String name, Throwable failure) {
		if (RedisFailure.UNKNOWN_SCRIPT.isIn(failure)) {
			// The script's text must follow on this connection, before later commands
			return;
		}
		this.shared = null;
		boolean replica = RedisFailure.READ_ONLY.isIn(failure);
		if ((replica || !RedisFailure.ANSWERED.isIn(failure))
				&& System.nanoTime() - this.reconnectedAt >= MIN_RECONNECT_INTERVAL
				&& this.reconnecting.compareAndSet(false, true)) {
			this.reconnectedAt = System.nanoTime();
			// The caller can be a thread of the client
			LibraryTimer.execute(() -> reconnect(WriteProbe.of(name), replica));
		}
	}

	private void reconnect(WriteProbe probe, boolean replica) {
		try {
			if (replica) {
				this.application.accept(probe, Duration.ofNanos(MIN_RECONNECT_INTERVAL));
			}
			this.spare.replace(probe);
		}
		catch (RuntimeException ex) {
			logger.debug("No new connection to Redis can be opened", ex);
		}
		finally {
			this.reconnecting.set(false);
		}
	}

	@Override
	void close() {
		this.spare.close();
	}

}
