package org.lockspring.redis;

import java.util.Optional;

import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.commands.StringBinaryCommands;
import redis.clients.jedis.params.SetParams;

import org.springframework.data.redis.connection.RedisConnection;

/**
 * A request in Jedis's own API, which not every version of Spring Data Redis offers. The
 * JVM loads this class only if Jedis is present.
 */
final class JedisRequests {

	private JedisRequests() {
	}

	static Optional<byte[]> setAndGet(RedisConnection connection, byte[] key, byte[] value, long ttlMillis) {
		if (!(connection.getNativeConnection() instanceof StringBinaryCommands jedis)) {
			throw new UnsupportedOperationException("The connection does not expose its commands");
		}
		return Optional.ofNullable(jedis.setGet(key, value, new IfAbsent(ttlMillis)));
	}

	/**
	 * Jedis 6.0 has another signature of {@code SetParams.px} than all other versions.
	 */
	private static final class IfAbsent extends SetParams {

		private final long ttlMillis;

		IfAbsent(long ttlMillis) {
			this.ttlMillis = ttlMillis;
		}

		@Override
		public void addParams(CommandArguments arguments) {
			arguments.addObjects("NX", "PX", Long.toString(this.ttlMillis));
		}

	}

}
