package org.lockspring.redis;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import io.lettuce.core.AbstractRedisAsyncCommands;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.StatefulRedisConnectionImpl;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.masterreplica.StatefulRedisMasterReplicaConnection;
import io.lettuce.core.protocol.ProtocolVersion;
import org.lockspring.internal.Timeouts;

import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * The probe of {@link KeylessCommands} for Lettuce, which shares its connection and hides
 * a disconnect. The JVM loads this class only if Lettuce is present.
 */
final class LettuceProbe {

	private LettuceProbe() {
	}

	static boolean dropsTime(RedisConnectionFactory factory, RedisConnection connection) {
		if (hasSentKeylessCommand(stateful(connection))) {
			return false;
		}
		if (factory instanceof LettuceConnectionFactory lettuce
				&& lettuce.getNativeClient() instanceof RedisClient client) {
			try (StatefulRedisConnection<String, String> own = client.connect()) {
				return dropsTime(own);
			}
		}
		// A wrapper hides the client, but a pipeline has a connection to itself
		connection.openPipeline();
		try {
			return dropsTime((StatefulRedisConnection<?, ?>) stateful(connection));
		}
		finally {
			connection.closePipeline();
		}
	}

	private static boolean dropsTime(StatefulRedisConnection<?, ?> connection) {
		connection.sync().ping();
		CompletableFuture<Boolean> closed = new CompletableFuture<>();
		RedisConnectionStateListener listener = new RedisConnectionStateListener() {

			@Override
			public void onRedisDisconnected(RedisChannelHandler<?, ?> handler) {
				closed.complete(true);
			}

		};
		connection.addListener(listener);
		CompletableFuture<?> time = connection.async().time().toCompletableFuture();
		try {
			long timeout = connection.getTimeout().toMillis();
			return Timeouts
				.limit(CompletableFuture.anyOf(time, closed),
						Duration.ofMillis((timeout > 0) ? timeout : Long.MAX_VALUE))
				.handle((answer, ex) -> (ex == null) ? closed.isDone()
						: !(ex.getCause() instanceof RedisCommandExecutionException))
				.join();
		}
		finally {
			// Lettuce does not resend a cancelled command
			time.cancel(false);
			connection.removeListener(listener);
		}
	}

	/** RESP3 needs {@code HELLO}, and finding replicas {@code INFO} or {@code ROLE}. */
	private static boolean hasSentKeylessCommand(StatefulConnection<?, ?> connection) {
		return connection instanceof StatefulRedisMasterReplicaConnection
				|| (connection instanceof StatefulRedisConnectionImpl<?, ?> single
						&& single.getConnectionState().getNegotiatedProtocolVersion() == ProtocolVersion.RESP3);
	}

	static StatefulConnection<?, ?> stateful(RedisConnection connection) {
		return ((AbstractRedisAsyncCommands<?, ?>) connection.getNativeConnection()).getConnection();
	}

}
