package org.lockspring.jdbc.internal.fence;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.fencing.FencingToken;
import org.lockspring.jdbc.internal.Routing;
import org.lockspring.sql.internal.Blockage;
import org.lockspring.sql.internal.BlockedLocks;
import org.lockspring.sql.internal.FenceClaim;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.dao.DataAccessException;

/**
 * The keys whose last claim has timed out. Their callers poll instead of waiting in the
 * database, because a few blocked keys would otherwise fill the application's pool.
 */
final class BlockedKeys {

	/** Applications select these messages by the name of the public class. */
	private static final Log logger = LogFactory.getLog("org.lockspring.jdbc.JdbcFencingGuard");

	private static final Duration POLL = Duration.ofMillis(200);

	private final DataSource dataSource;

	/** Asks a database whether a claim would still wait. */
	private final BiPredicate<DataSource, FenceClaim> staysBlocked;

	private volatile BlockedLocks locks = new BlockedLocks();

	BlockedKeys(DataSource dataSource, BiPredicate<DataSource, FenceClaim> staysBlocked) {
		this.dataSource = dataSource;
		this.staysBlocked = staysBlocked;
	}

	void join(BeanFactory beanFactory) {
		this.locks = BlockedLocks.in(beanFactory);
	}

	/**
	 * Note that a statement has timed out. It does not tell for which of its claims, so
	 * the next caller of each one asks.
	 * @param serverLimit the time after which the server has ended the wait of a
	 * transaction, if that was before the claim's own timeout
	 */
	void timedOut(List<FenceClaim> claims, DataAccessException cause, @Nullable Duration serverLimit, String remedy) {
		DataSource target = onlyDatabase();
		this.locks.add(database(), claims.stream().map((claim) -> new Row(claim, target, cause, serverLimit)).toList(),
				remedy);
	}

	/** Return the caller's database; {@code null} if another thread could get another. */
	private @Nullable DataSource onlyDatabase() {
		try {
			DataSource target = Routing.target(this.dataSource);
			return Routing.isPossible(target) ? null : target;
		}
		catch (SQLException ex) {
			return null;
		}
	}

	boolean contains(FenceClaim claim) {
		return find(claim) != null;
	}

	void claimed(FenceClaim claim) {
		if (!this.locks.isEmpty()) {
			this.locks.claimed(database(), claim.resource());
		}
	}

	/**
	 * Wait for a key that is blocked, before a claim without a transaction.
	 * @param isBlocked asks the database, and does not wait
	 * @throws DataAccessException as the claim would, if the time has elapsed
	 */
	void await(FenceClaim claim, Duration timeout, BooleanSupplier isBlocked) {
		Row blockage = find(claim);
		if (blockage != null && !blockage.await(timeout, isBlocked)) {
			throw blockage.cause;
		}
	}

	/**
	 * As {@link #await}, before the claim's transaction begins. The failure is left to
	 * {@link #requireTime}, so that it takes the path of any other refused claim.
	 * @return {@code false} if the time has elapsed
	 */
	boolean awaitBeforeBegin(FenceClaim claim, Duration timeout, BooleanSupplier isBlocked) {
		Row blockage = find(claim);
		if (blockage == null) {
			return true;
		}
		Duration limit = blockage.serverLimit;
		boolean free = blockage.await((limit != null && limit.compareTo(timeout) < 0) ? limit : timeout, isBlocked);
		blockage.exhausted.set(free ? null : claim.token());
		return free;
	}

	/** Fail a claim that has used up its time before its transaction began. */
	void requireTime(FenceClaim claim) {
		Row blockage = find(claim);
		if (blockage != null && claim.token().equals(blockage.exhausted.getAndSet(null))) {
			throw blockage.cause;
		}
	}

	private @Nullable Row find(FenceClaim claim) {
		return this.locks.isEmpty() ? null : (Row) this.locks.find(database(), claim.resource());
	}

	private Object database() {
		return List.of(this, Routing.hasRoute(this.dataSource) ? Routing.innermost(this.dataSource) : this.dataSource);
	}

	private final class Row extends Blockage {

		private final FenceClaim claim;

		private final @Nullable DataSource target;

		private final DataAccessException cause;

		private final @Nullable Duration serverLimit;

		private final AtomicReference<@Nullable FencingToken> exhausted = new AtomicReference<>();

		Row(FenceClaim claim, @Nullable DataSource target, DataAccessException cause, @Nullable Duration serverLimit) {
			super(logger, claim.resource());
			this.claim = claim;
			this.target = target;
			this.cause = cause;
			this.serverLimit = serverLimit;
		}

		@Override
		protected State check() {
			if (this.target == null) {
				return State.UNKNOWN;
			}
			return BlockedKeys.this.staysBlocked.test(this.target, this.claim) ? State.BLOCKED : State.FREE;
		}

		boolean await(Duration timeout, BooleanSupplier isBlocked) {
			ClaimDeadline deadline = ClaimDeadline.after(timeout);
			try {
				while (isBlocked.getAsBoolean()) {
					seen();
					if (deadline.hasPassed()) {
						return false;
					}
					deadline.pause(POLL);
				}
				return true;
			}
			catch (DataAccessException ex) {
				// The claim itself waits, or explains the failure
				logger.debug("The database does not tell whether a lock is still blocked", ex);
				return !deadline.hasPassed();
			}
		}

	}

}
