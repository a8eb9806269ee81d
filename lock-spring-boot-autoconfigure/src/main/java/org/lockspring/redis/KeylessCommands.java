package org.lockspring.redis;

import org.jspecify.annotations.Nullable;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.RedisConnectionFailureException;
import org.springframework.data.redis.connection.RedisClusterConnection;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnection;

/**
 * Finds out whether commands without a key, such as {@code INFO} and {@code SUBSCRIBE},
 * may be sent. twemproxy closes the connection instead of refusing them. Lettuce then
 * resends the command after each reconnect, and the application's commands time out
 * behind it. The probe therefore uses a connection that nobody shares.
 */
final class KeylessCommands {

	private final RedisConnectionFactory connectionFactory;

	private volatile @Nullable Boolean dropped;

	KeylessCommands(RedisConnectionFactory connectionFactory) {
		this.connectionFactory = connectionFactory;
	}

	/**
	 * Return whether a proxy drops such commands. Until that is known, this method
	 * blocks, and throws the client's exception if Redis cannot be reached.
	 */
	boolean areDropped() {
		Boolean known = this.dropped;
		if (known == null) {
			known = dropsTime();
			if (known) {
				// A restart can close one connection at just that moment
				known = dropsTime();
			}
			this.dropped = known;
		}
		return known;
	}

	/** Return whether the probe has ever reached Redis. */
	boolean wasAnswered() {
		return this.dropped != null;
	}

	/** Return whether {@code PING} gets a response, and then {@code TIME} gets none. */
	private boolean dropsTime() {
		try (RedisConnection connection = this.connectionFactory.getConnection()) {
			if (connection instanceof RedisClusterConnection) {
				return false;
			}
			if (connection instanceof LettuceConnection) {
				return LettuceProbe.dropsTime(this.connectionFactory, connection);
			}
			connection.ping();
			return dropsTime(connection);
		}
		catch (RuntimeException ex) {
			if (RedisFailure.NO_PERMISSION.isIn(ex)) {
				// twemproxy responds to PING itself
				return false;
			}
			throw ex;
		}
	}

	private static boolean dropsTime(RedisConnection connection) {
		try {
			connection.serverCommands().time();
			return false;
		}
		catch (RuntimeException ex) {
			return ex instanceof RedisConnectionFailureException || ex instanceof QueryTimeoutException;
		}
	}

}
