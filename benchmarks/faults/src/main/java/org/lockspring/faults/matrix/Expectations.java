package org.lockspring.faults.matrix;

import java.util.EnumSet;
import java.util.Set;

import org.lockspring.faults.checker.Promise;
import org.lockspring.faults.nemesis.Nemesis;

/**
 * What {@code CORRECTNESS} promises under each kind of faults: everything, but for what
 * is listed here. What a resource has accepted is promised always.
 *
 * @param broken what does not hold
 * @param reason why not
 */
public record Expectations(Set<Promise> broken, String reason) {

	private static final Set<Promise> EXCLUSION = EnumSet.of(Promise.ONE_VALID_HOLDER, Promise.MIN_HOLD);

	private static final Set<Promise> EXCLUSION_AND_TOKENS = EnumSet.of(Promise.ONE_VALID_HOLDER, Promise.MIN_HOLD,
			Promise.TOKENS_UNIQUE, Promise.TOKENS_RISE, Promise.LIVENESS);

	private static final Expectations EVERYTHING = new Expectations(EnumSet.noneOf(Promise.class), "");

	/**
	 * Return what is promised.
	 * @param backend where the locks are
	 * @param nemesis what goes wrong
	 * @return the expectations
	 */
	public static Expectations of(Backend backend, Nemesis nemesis) {
		return switch (backend) {
			case REDIS, REDIS_MYSQL -> redis(nemesis);
			case REDLOCK ->
				(nemesis == Nemesis.STORE_CLOCK_AHEAD)
						? new Expectations(EXCLUSION,
								"a clock jump expires entries, and a 2-of-3 quorum tolerates no data loss")
						: EVERYTHING;
			case ETCD,
					ZOOKEEPER ->
				(nemesis == Nemesis.STORE_EMPTY)
						? new Expectations(EXCLUSION_AND_TOKENS,
								"the counter starts over, so applications reject its tokens until they restart")
						: EVERYTHING;
			case MONGODB, TAKEOVER_POSTGRESQL, TAKEOVER_MYSQL, TAKEOVER_MARIADB, TAKEOVER_JDBC, TAKEOVER_OFF ->
				EVERYTHING;
			case JDBC -> (nemesis == Nemesis.STORE_EMPTY)
					? new Expectations(EXCLUSION, "the entry is lost; tokens continue from the database's clock")
					: EVERYTHING;
			case TRANSACTION_MARIADB, TRANSACTION_MYSQL -> new Expectations(EnumSet.of(Promise.ONE_VALID_HOLDER),
					"a rollback by the database ends the lock, and the holder notices before its commit");
			case TRANSACTION -> (nemesis == Nemesis.STORE_KILL || nemesis == Nemesis.CONNECTIONS_KILLED)
					? new Expectations(EnumSet.of(Promise.ONE_VALID_HOLDER),
							"the lock ends with its connection, and the holder notices at its next statement")
					: EVERYTHING;
			case TRANSACTION_H2 ->
				new Expectations(EnumSet.of(Promise.ONE_VALID_HOLDER, Promise.TOKENS_UNIQUE, Promise.TOKENS_RISE),
						"the lock ends with its connection, and a rollback takes its token back");
		};
	}

	private static Expectations redis(Nemesis nemesis) {
		return switch (nemesis) {
			case STORE_EMPTY, STORE_TRUNCATED, STORE_FAILOVER ->
				new Expectations(EXCLUSION, "the entry is lost; tokens continue from the server's clock");
			case STORE_CLOCK_AHEAD -> new Expectations(EXCLUSION, "entries expire by the server's clock");
			case STORE_EMPTY_CLOCK_BACK -> new Expectations(EXCLUSION_AND_TOKENS,
					"tokens decrease, and the resource rejects them until they have caught up");
			default -> EVERYTHING;
		};
	}

	/**
	 * Return what has to hold.
	 * @return all but what is broken
	 */
	public Set<Promise> promised() {
		Set<Promise> promised = EnumSet.allOf(Promise.class);
		promised.removeAll(this.broken);
		return promised;
	}

}
