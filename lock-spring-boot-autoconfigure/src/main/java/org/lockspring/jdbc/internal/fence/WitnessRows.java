package org.lockspring.jdbc.internal.fence;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

import org.lockspring.sql.SqlKey;

/**
 * The rows of {@code lock_fence} that one InnoDB transaction at a time uses as witnesses.
 * They are named {@code #witness:time-random/part}, and mean nothing once committed.
 * <p>
 * The claims with which a transaction begins lock part 0. A later claim cannot do the
 * same, because a rollback to a savepoint keeps the lock of an existing row, but removes
 * a new key's row. So it renames part 1 to a <em>trace</em>, and back. That leaves a
 * deleted record, which is locked until the transaction ends, and disappears with such a
 * rollback. Part 2 keeps the gap around the traces private.
 */
public final class WitnessRows {

	public static final String PREFIX = "#witness:";

	static final long LASTING = 0;

	static final long RENAMED = 1;

	private static final long BOUNDARY = 2;

	/** The decimal digits of a trace begin with those of {@link #RENAMED}. */
	private static final long FIRST_TRACE = 1_000_000_000_000_000_000L;

	// ShardingSphere would not bind the parameters of a CASE here
	private static final String RENAME = ", resource = IF(resource = :renamed, :trace, "
			+ "IF(resource = :trace, :renamed, resource))";

	/**
	 * New rows follow all older ones. A SERIALIZABLE transaction can lock the gap before
	 * the first one, when it looks for an inner commit.
	 */
	private final long time = System.currentTimeMillis();

	private final long random = ThreadLocalRandom.current().nextLong(Long.MAX_VALUE);

	/** The parts that exist, and for which an update is known not to wait. */
	private final Set<Long> ready = ConcurrentHashMap.newKeySet(2);

	private volatile boolean spoiled;

	static long newTrace() {
		return FIRST_TRACE + ThreadLocalRandom.current().nextLong(FIRST_TRACE);
	}

	boolean isReady(long part) {
		return !this.spoiled && this.ready.contains(part);
	}

	/** Note that a borrower has found a part unlocked, and so has locked it. */
	void spoil() {
		this.spoiled = true;
	}

	/** Note the end of a transaction that has written some parts. */
	void used(Set<Long> parts, boolean committed) {
		// Before a rollback, a driver may have reconnected, and left its locks behind
		if (committed && !this.spoiled) {
			this.ready.addAll(parts);
		}
		else {
			this.ready.clear();
		}
		this.spoiled = false;
	}

	ClaimAdditions lock() {
		return ClaimAdditions.of(List.of(":lasting"), Map.of("lasting", name(LASTING), "mark", "-"));
	}

	ClaimAdditions prepareTraces() {
		return ClaimAdditions.of(List.of(":renamed", ":boundary"),
				Map.of("renamed", name(RENAMED), "boundary", name(BOUNDARY), "mark", "-"));
	}

	ClaimAdditions leave(long trace) {
		return new ClaimAdditions(List.of(":renamed", ":trace"), RENAME, "",
				Map.of("renamed", name(RENAMED), "trace", name(trace), "mark", "-"));
	}

	/** Return the name of a part as {@code :name}, and the numbers in it. */
	Map<String, ?> parameters(long part) {
		return Map.of("name", name(part), "created", this.time, "random", this.random, "part", part);
	}

	/** Return that name as an expression, for a statement that allows no parameter. */
	static String literal() {
		return "CONCAT('" + PREFIX + "', {created}, '-', {random}, '/', {part})";
	}

	private SqlKey name(long part) {
		return new SqlKey(PREFIX + this.time + "-" + this.random + "/" + part);
	}

}
