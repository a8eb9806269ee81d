package org.lockspring.autoconfigure.internal.jdbc;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Queues the requests for a full pool in front of it. While a thread waits inside
 * HikariCP, whoever returns a connection spins until it is taken, and each wait wakes the
 * thread that adds connections.
 * <p>
 * A request that gets no turn in time goes on without one, so the pool alone decides
 * about failures.
 */
final class PoolTurns {

	private final Semaphore turns;

	private final long patience;

	PoolTurns(int connections, Duration patience) {
		this.turns = new Semaphore(connections, true);
		this.patience = patience.toNanos();
	}

	<T> T run(Supplier<T> request) {
		boolean turn = await();
		try {
			return request.get();
		}
		finally {
			if (turn) {
				this.turns.release();
			}
		}
	}

	private boolean await() {
		try {
			return this.turns.tryAcquire(this.patience, TimeUnit.NANOSECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return false;
		}
	}

}
