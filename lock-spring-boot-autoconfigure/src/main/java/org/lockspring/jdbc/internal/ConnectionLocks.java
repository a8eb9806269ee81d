package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Keeps the statements of other threads off a transaction's connection while its own
 * thread inspects it. Drivers run statements one at a time, but MySQL's sends the query
 * for {@link Connection#isReadOnly} without its lock, and then confuses the responses.
 * <p>
 * Such a lock is taken just before the driver's.
 */
public final class ConnectionLocks {

	private static final Map<Connection, Users> inUse = new ConcurrentHashMap<>();

	private ConnectionLocks() {
	}

	/**
	 * Do some work with the lock of a connection.
	 * @param connection as Spring has bound it to the transaction
	 */
	public static boolean with(Connection connection, BooleanSupplier work) {
		ReentrantLock lock = inUse
			.merge(connection, new Users(new ReentrantLock(), 1), (present, first) -> present.add(1))
			.lock();
		lock.lock();
		try {
			return work.getAsBoolean();
		}
		finally {
			lock.unlock();
			inUse.computeIfPresent(connection, (key, present) -> (present.count() > 1) ? present.add(-1) : null);
		}
	}

	private record Users(ReentrantLock lock, int count) {

		Users add(int change) {
			return new Users(this.lock, this.count + change);
		}

	}

}
