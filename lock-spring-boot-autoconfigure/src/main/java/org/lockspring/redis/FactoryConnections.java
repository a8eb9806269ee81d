package org.lockspring.redis;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.Lock;

import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.masterreplica.StatefulRedisMasterReplicaConnection;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.base.reflection.PrivateMember;
import org.lockspring.internal.base.thread.LibraryTimer;
import org.lockspring.redis.WriteProbe.Result;

import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionProvider;

/**
 * Tests the application's connections, and opens those again that lead to a replica.
 * After a failover, the address can belong to another server, but the connections to the
 * former master stay open.
 * <p>
 * The factory's {@code resetConnection()} would deadlock with reactive commands: it holds
 * the factory's lock while it waits for an event loop, which may be waiting for that
 * lock. So does the next caller that connects.
 */
final class FactoryConnections {

	private static final Log logger = LogFactory.getLog(FactoryConnections.class);

	private final LettuceConnectionFactory factory;

	FactoryConnections(LettuceConnectionFactory factory) {
		this.factory = factory;
	}

	/**
	 * Return the connection that blocking callers share, without opening one. It is
	 * another after a reset, but not after a reconnect.
	 */
	@Nullable StatefulConnection<?, ?> shared() {
		return holder(PrivateMember.LETTUCE_BLOCKING).flatMap(FactoryConnections::held).orElse(null);
	}

	/**
	 * Return whether the connection that a caller gets now accepts writes. If it leads to
	 * a replica, it is opened again. Blocks.
	 */
	boolean accept(WriteProbe probe, Duration timeout) {
		try (RedisConnection borrowed = this.factory.getConnection()) {
			StatefulConnection<?, ?> connection = LettuceProbe.stateful(borrowed);
			Result result = probe.run(connection, timeout);
			if (result == Result.REPLICA) {
				logger.warn("Redis is a replica that accepts no writes. The application's connection is opened again, "
						+ "because its address may belong to another server now");
				LibraryTimer.execute(() -> reopenReactive(probe));
				reopen(connection, PrivateMember.LETTUCE_BLOCKING);
			}
			return result == Result.ACCEPTED;
		}
		catch (RuntimeException ex) {
			logger.debug("The application's connection to Redis cannot be used", ex);
			return false;
		}
	}

	/** If it leads to the master, a reconnect could execute a write twice. */
	private void reopenReactive(WriteProbe probe) {
		try {
			holder(PrivateMember.LETTUCE_REACTIVE).flatMap(FactoryConnections::held)
				.filter((connection) -> probe.run(connection, connection.getTimeout()) == Result.REPLICA)
				.ifPresent((connection) -> reopen(connection, PrivateMember.LETTUCE_REACTIVE));
		}
		catch (RuntimeException ex) {
			logger.debug("The reactive connection to Redis cannot be opened again", ex);
		}
	}

	private void reopen(StatefulConnection<?, ?> connection, PrivateMember field) {
		// A connection that reads from replicas keeps the roles that it found at first
		if (connection instanceof StatefulRedisConnection<?, ?> single && connection.getOptions().isAutoReconnect()
				&& !(connection instanceof StatefulRedisMasterReplicaConnection)) {
			var unused = single.async().quit();
		}
		else {
			holder(field).ifPresent((holder) -> replace(holder, connection));
		}
	}

	/** Do what a reset does, but connect and close without the factory's lock. */
	private void replace(Object holder, StatefulConnection<?, ?> former) {
		var provider = (LettuceConnectionProvider) PrivateMember.LETTUCE_PROVIDER.get(holder).orElseThrow();
		Lock lock = (Lock) PrivateMember.LETTUCE_LOCK.get(this.factory).orElseThrow();
		StatefulConnection<?, ?> next = provider.getConnection(StatefulConnection.class);
		boolean replaced;
		lock.lock();
		try {
			replaced = held(holder).filter(former::equals).isPresent();
			if (replaced) {
				PrivateMember.LETTUCE_HELD.set(holder, next);
			}
		}
		finally {
			lock.unlock();
		}
		provider.release(replaced ? former : next);
	}

	private Optional<Object> holder(PrivateMember field) {
		return field.get(this.factory);
	}

	private static Optional<StatefulConnection<?, ?>> held(Object holder) {
		return PrivateMember.LETTUCE_HELD.get(holder).map((connection) -> (StatefulConnection<?, ?>) connection);
	}

}
