package org.lockspring.jdbc.internal.fence;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.fencing.FencingToken;
import org.lockspring.jdbc.internal.Routing;
import org.lockspring.sql.internal.FenceClaim;

import org.springframework.dao.DataAccessException;

/**
 * The keys whose last claim has timed out. Their callers poll instead of waiting in the
 * database, because a few blocked keys would otherwise fill the application's pool.
 */
final class BlockedKeys {

	/** Applications select these messages by the name of the public class. */
	private static final Log logger = LogFactory.getLog("org.lockspring.jdbc.JdbcFencingGuard");

	private static final Duration POLL = Duration.ofMillis(200);

	/** Without further callers, nobody learns that a key is free again. */
	private static final Duration MEMORY = Duration.ofHours(1);

	private static final int MAX_NAMED = 10;

	private final DataSource dataSource;

	private final Map<Key, Blockage> blocked = new ConcurrentHashMap<>();

	BlockedKeys(DataSource dataSource) {
		this.dataSource = dataSource;
	}

	/**
	 * Note that a statement has timed out. It does not tell for which of its claims, so
	 * the next caller of each one asks.
	 * @param serverLimit the time after which the server has ended the wait of a
	 * transaction, if that was before the claim's own timeout
	 */
	void timedOut(List<FenceClaim> claims, DataAccessException cause, @Nullable Duration serverLimit, String remedy) {
		this.blocked.values().removeIf((blockage) -> blockage.forgotten.hasPassed());
		boolean known = true;
		for (FenceClaim claim : claims) {
			known &= this.blocked.putIfAbsent(key(claim), new Blockage(cause, serverLimit)) != null;
		}
		if (!known) {
			logger.warn("Lock %s is blocked by an open transaction, and its callers fail until that ends. %s"
				.formatted(describeAny(claims, LockRequest::describe), remedy));
		}
	}

	/** Name the resources of which one is meant. */
	static String describeAny(List<FenceClaim> claims, UnaryOperator<String> name) {
		return claims.stream()
			.limit(MAX_NAMED)
			.map((claim) -> name.apply(claim.resource()))
			.collect(Collectors.joining(" or ", "",
					(claims.size() > MAX_NAMED) ? " or one of " + (claims.size() - MAX_NAMED) + " more" : ""));
	}

	boolean contains(FenceClaim claim) {
		return find(claim) != null;
	}

	void claimed(FenceClaim claim) {
		if (!this.blocked.isEmpty() && this.blocked.remove(key(claim)) != null) {
			logger.info("Lock %s is no longer blocked".formatted(LockRequest.describe(claim.resource())));
		}
	}

	/**
	 * Wait for a key that is blocked, before a claim without a transaction.
	 * @param isBlocked asks the database, and does not wait
	 * @throws DataAccessException as the claim would, if the time has elapsed
	 */
	void await(FenceClaim claim, Duration timeout, BooleanSupplier isBlocked) {
		Blockage blockage = find(claim);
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
		Blockage blockage = find(claim);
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
		Blockage blockage = find(claim);
		if (blockage != null && claim.token().equals(blockage.exhausted.getAndSet(null))) {
			throw blockage.cause;
		}
	}

	private @Nullable Blockage find(FenceClaim claim) {
		return this.blocked.isEmpty() ? null : this.blocked.get(key(claim));
	}

	private Key key(FenceClaim claim) {
		return new Key(Routing.hasRoute(this.dataSource) ? Routing.innermost(this.dataSource) : this.dataSource,
				claim.resource());
	}

	private record Key(DataSource database, String resource) {
	}

	private static final class Blockage {

		private final DataAccessException cause;

		private final @Nullable Duration serverLimit;

		private final AtomicReference<@Nullable FencingToken> exhausted = new AtomicReference<>();

		private volatile ClaimDeadline forgotten = ClaimDeadline.after(MEMORY);

		Blockage(DataAccessException cause, @Nullable Duration serverLimit) {
			this.cause = cause;
			this.serverLimit = serverLimit;
		}

		boolean await(Duration timeout, BooleanSupplier isBlocked) {
			this.forgotten = ClaimDeadline.after(MEMORY);
			ClaimDeadline deadline = ClaimDeadline.after(timeout);
			try {
				while (isBlocked.getAsBoolean()) {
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
