package org.lockspring.redis;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.cluster.api.async.RedisClusterAsyncCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.base.reflection.PrivateMember;
import org.lockspring.internal.base.thread.Timeouts;

import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionProvider;
import org.springframework.util.ClassUtils;

/**
 * The connection to which the locks move when Lettuce's has failed them. That one stays
 * open for the application. Resetting the factory instead would not do: a pool returns
 * the same connection again, and a reset can deadlock with a reactive caller.
 */
final class SpareConnection {

	private static final Log logger = LogFactory.getLog(SpareConnection.class);

	/** If this is too short, the only cost is a needless connection. */
	private static final Duration PING_TIME = Duration.ofMillis(250);

	/** For requests under way. Short, so that an outage does not pile up connections. */
	private static final Duration CLOSE_DELAY = Duration.ofSeconds(2);

	private final LettuceConnectionFactory factory;

	private volatile @Nullable Open open;

	private volatile boolean closed;

	SpareConnection(LettuceConnectionFactory factory) {
		this.factory = factory;
		// A subclass may send its commands to other servers than those of its client
		this.closed = ClassUtils.getUserClass(factory) != LettuceConnectionFactory.class;
	}

	/** Return {@code null} while the locks use the connections of the factory. */
	@Nullable RedisClusterAsyncCommands<byte[], byte[]> commands() {
		Open current = this.open;
		// A factory that stops closes its client, and with it this connection
		return (current != null && this.factory.isRunning() && current.client().equals(this.factory.getNativeClient()))
				? current.commands() : null;
	}

	/**
	 * Move to a new connection. Blocks, and throws if Redis does not accept one.
	 * @param used stays in use if it responds now, as after a pause of the server
	 */
	@SuppressWarnings("unchecked")
	void replace(@Nullable RedisClusterAsyncCommands<byte[], byte[]> used) {
		if (this.closed) {
			return;
		}
		AbstractRedisClient client = this.factory.getRequiredNativeClient();
		if (client instanceof RedisClusterClient cluster) {
			cluster.refreshPartitions();
		}
		StatefulConnection<byte[], byte[]> connection = ((LettuceConnectionProvider) PrivateMember.LETTUCE_CONNECTIONS
			.get(this.factory, client, ByteArrayCodec.INSTANCE)
			.orElseThrow()).getConnection(StatefulConnection.class);
		if (connection instanceof StatefulRedisClusterConnection<byte[], byte[]> nodes) {
			// A PING would test only one node
			use(new Open(client, connection, nodes.async()));
		}
		else if (used != null && responds(used)) {
			connection.close();
		}
		else {
			use(new Open(client, connection, ((StatefulRedisConnection<byte[], byte[]>) connection).async()));
		}
	}

	private static boolean responds(RedisClusterAsyncCommands<byte[], byte[]> commands) {
		return Timeouts.limit(commands.ping().toCompletableFuture(), PING_TIME)
			.handle((pong, ex) -> ex == null || RedisFailure.ANSWERED.isIn(ex))
			.join();
	}

	private synchronized void use(Open next) {
		Open former = this.open;
		this.open = next;
		if (this.closed) {
			close();
		}
		else if (former == null) {
			logger.warn("Requests have failed on the application's connection to Redis, so the locks have opened "
					+ "their own. If the application's commands keep timing out, enable keepAlive and "
					+ "tcpUserTimeout in Lettuce's SocketOptions");
		}
		else if (former.client().equals(next.client())) {
			var unused = former.connection().getResources().eventExecutorGroup().schedule(() -> {
				var unusedClose = former.connection().closeAsync();
			}, CLOSE_DELAY.toMillis(), TimeUnit.MILLISECONDS);
		}
	}

	synchronized void close() {
		Open current = this.open;
		if (current != null && commands() != null) {
			var unused = current.connection().closeAsync();
		}
		this.open = null;
		this.closed = true;
	}

	private record Open(AbstractRedisClient client, StatefulConnection<byte[], byte[]> connection,
			RedisClusterAsyncCommands<byte[], byte[]> commands) {
	}

}
