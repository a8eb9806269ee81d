package org.lockspring.redis;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisClusterConnection;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConnection;
import redis.clients.jedis.Jedis;

/**
 * Returns Jedis connections that leave the pool intact if their subscription fails. When
 * Spring Data closes such a connection, it sends UNSUBSCRIBE and does not read the
 * response. Every later command on the pooled connection, including the application's,
 * would then receive the response to the previous one.
 */
record JedisSubscriptions(RedisConnectionFactory target) implements RedisConnectionFactory {

	@Override
	public RedisConnection getConnection() {
		return (RedisConnection) Proxy.newProxyInstance(RedisConnection.class.getClassLoader(),
				new Class<?>[] { RedisConnection.class }, new Subscriber(this.target.getConnection()));
	}

	@Override
	public RedisClusterConnection getClusterConnection() {
		return this.target.getClusterConnection();
	}

	@Override
	public RedisSentinelConnection getSentinelConnection() {
		return this.target.getSentinelConnection();
	}

	@Override
	public boolean getConvertPipelineAndTxResults() {
		return this.target.getConvertPipelineAndTxResults();
	}

	@Override
	public @Nullable DataAccessException translateExceptionIfPossible(RuntimeException ex) {
		return this.target.translateExceptionIfPossible(ex);
	}

	private static final class Subscriber implements InvocationHandler {

		private final RedisConnection connection;

		private volatile boolean failed;

		Subscriber(RedisConnection connection) {
			this.connection = connection;
		}

		@Override
		public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] args)
				throws Throwable {
			if (this.failed && method.getName().equals("getSubscription")) {
				return null;
			}
			if (this.failed && method.getName().equals("close")) {
				discard();
				return null;
			}
			try {
				return method.invoke(this.connection, args);
			}
			catch (InvocationTargetException ex) {
				if (method.getName().equals("subscribe")) {
					this.failed = true;
				}
				throw ex.getTargetException();
			}
		}

		/** The other kinds of clients have already returned their connection. */
		private void discard() {
			if (this.connection.getNativeConnection() instanceof Jedis jedis) {
				jedis.getConnection().setBroken();
				jedis.close();
			}
		}

	}

}
