package org.lockspring.sql;

/**
 * The statements and expressions in which databases differ. A {@link SqlDialect} replaces
 * those whose standard text does not fit its database. Later versions may add constants.
 * <p>
 * A text names the tables {@code lock_entry}, {@code lock_fence} and {@code lock_run},
 * whatever their configured names are. {@code :name} is a parameter. A name in braces is
 * another text, such as <code>{now}</code> for {@link #NOW}, or a number in a place that
 * allows no parameter. An empty text means that the database has no such statement.
 *
 * @since 0.1.0
 */
public enum SqlText {

	/** The clock in microseconds since 1970, which no time zone may change. */
	NOW("""
			(((CAST(EXTRACT(DAY FROM %1$s) AS BIGINT) * 24 + EXTRACT(HOUR FROM %1$s)) * 60
				+ EXTRACT(MINUTE FROM %1$s)) * 60000000 + CAST(EXTRACT(SECOND FROM %1$s) * 1000000 AS BIGINT))"""
		.formatted("(CURRENT_TIMESTAMP(6) - TIMESTAMP '1970-01-01 00:00:00+00:00') DAY(9) TO SECOND(6)")),

	/** A query for {@link #NOW}. */
	CLOCK("SELECT {now} FROM (VALUES (0)) AS one (zero)"),

	/** The clock as a value of {@code lock_fence.updated_at}. */
	TIME("CURRENT_TIMESTAMP(6)"),

	/** {@link #TIME} minus <code>{seconds}</code>. */
	TIME_AGO("CURRENT_TIMESTAMP(6) - INTERVAL '{seconds}' SECOND(12)"),

	/** Follows ORDER BY, and limits a query to <code>{rows}</code>. */
	LIMIT("FETCH FIRST {rows} ROWS ONLY"),

	/**
	 * A condition that keeps a query from running if its scan would conflict with the
	 * transactions of other locks.
	 */
	MAY_SCAN("1 = 1"),

	/**
	 * Acquires an entry of the backend 'jdbc' in one statement. Optional: without it, the
	 * library reads the row, and changes it if its token is still the same.
	 * <p>
	 * The entry is granted if it has no row, has expired, or belongs to {@code :owner} or
	 * {@code :predecessor}. It then lasts {@code :ttl} microseconds. Unless the owner
	 * stays the same, the token becomes greater than before and than {@link #NOW}: by at
	 * least {@code :tokens} if the text names that parameter, which lets waiting callers
	 * share a request. Returns 1 or 0 for whether it was granted, the token, the
	 * remaining microseconds and the owner; or no row if it was not granted.
	 * <code>{name}</code> is for {@link SqlDialect#limitWait}.
	 */
	ENTRY_ACQUIRE(""),

	/**
	 * Locks a row of the backend 'transaction', creates it if necessary, raises its token
	 * above {@link #NOW}, and returns the token. Optional: without it, the library uses
	 * {@link #ROW_SELECT}, {@link #ROW_INSERT} and {@link #ROW_UPDATE}.
	 */
	ROW_LOCK(""),

	/**
	 * A cheaper {@link #ROW_LOCK} that never waits, and may return no row instead.
	 * Optional.
	 */
	ROW_TRY_LOCK(""),

	/**
	 * Returns the token of a row and {@link #NOW}. Either this statement or
	 * {@link SqlDialect#lock} must lock the row until the transaction ends.
	 */
	ROW_SELECT("SELECT token, {now} FROM lock_entry WHERE name = :name FOR UPDATE"),

	/** Inserts a row that nobody has held yet. May fail with a duplicate key. */
	ROW_INSERT("INSERT INTO lock_entry (name, owner, token, expires_at) VALUES (:name, :empty, 0, {now})"),

	/** Sets the token of a locked row. */
	ROW_UPDATE("UPDATE lock_entry SET token = :token WHERE name = :name"),

	/**
	 * Returns a row if {@code lock_fence} exists. May fail otherwise, unless that would
	 * end the transaction.
	 */
	FENCE_EXISTS("SELECT COUNT(*) FROM lock_fence WHERE 1 = 0"),

	/** The condition under which a row of {@code lock_fence} accepts a claim. */
	FENCE_ACCEPTS(
			"""
					(1 = :sent OR lock_fence.namespace IN (:namespace, 'none', 'memory')) AND (lock_fence.token < :token
						OR (lock_fence.token = :token AND (1 = :anonymous OR lock_fence.owner IN (:text, :digest, :empty))))"""),

	/** Claims a resource that has a row. */
	FENCE_UPDATE("""
			UPDATE lock_fence SET token = :token, owner = :owner, updated_at = {time}
			WHERE resource = :resource AND {fence_accepts}"""),

	/** Inserts the row of a resource. May fail with a duplicate key. */
	FENCE_INSERT("""
			INSERT INTO lock_fence (resource, token, owner, namespace, updated_at)
			VALUES (:resource, :token, :owner, :namespace, {time})"""),

	/**
	 * {@link #FENCE_INSERT} or {@link #FENCE_UPDATE} in one statement. Necessary if a
	 * duplicate key ends a transaction, and optional otherwise.
	 */
	FENCE_UPSERT(""),

	/** Returns the row of a resource as the transaction sees it. */
	FENCE_SELECT("SELECT token, owner, namespace, updated_at FROM lock_fence WHERE resource = :resource"),

	/** Locks the row of a resource, and returns it whatever the snapshot contains. */
	FENCE_SELECT_NEWEST("{fence_select} FOR UPDATE"),

	/**
	 * Inserts a run, after waiting for other transactions that have inserted it. If it
	 * exists, changes no row or fails with a duplicate key.
	 */
	RUN_INSERT("""
			INSERT INTO lock_run (name, period, period_end, outcome, instance, started_at, millis)
			VALUES (:name, :period, :periodEnd, :outcome, :instance, :startedAt, :millis)"""),

	/** Returns the run that has refused {@link #RUN_INSERT}. */
	RUN_SELECT("SELECT name, period, period_end, outcome, instance, started_at, millis FROM lock_run "
			+ "WHERE name = :name AND period = :period"),

	/**
	 * Returns the latest periods of a name, after {@code :first} and before
	 * {@code :before}, without starting the transaction's snapshot. It may lock those
	 * rows and their direct neighbors. Empty if a plain query is as good.
	 */
	RUN_SELECT_NEWEST(""),

	/**
	 * For R2DBC, which refuses a dialect without it: {@link #FENCE_UPSERT}, unless the
	 * row {@code :inner} has a greater token. {@code :owner} fits the narrowest column,
	 * and {@code :text} is better if it fits. With {@link SqlTrait#LOCKS_GAPS}, it is
	 * only {@link #FENCE_UPDATE}, and follows {@link #FENCE_LOCK}.
	 */
	FENCE_CLAIM(""),

	/**
	 * For R2DBC: inserts the row of a resource, or locks it. May return it as
	 * {@link #FENCE_SELECT} does, and may stop waiting after <code>{millis}</code>.
	 * Necessary with {@link SqlTrait#LOCKS_GAPS} or {@link #HAS_SNAPSHOT}.
	 */
	FENCE_LOCK(""),

	/**
	 * For R2DBC: returns a row if the transaction cannot lock a row that has changed
	 * since its snapshot. Optional.
	 */
	HAS_SNAPSHOT(""),

	/**
	 * For R2DBC: returns a row if statements would commit one by one after the database
	 * has rolled back the transaction. Optional.
	 */
	FALLS_BACK_TO_AUTO_COMMIT(""),

	/**
	 * For R2DBC: returns a row if the wait for a row must be limited to
	 * <code>{millis}</code>. It has two values for {@link #SET_WAIT_LIMIT}: the present
	 * one, and the new one, or NULL if this query has set it. Optional.
	 */
	WAIT_LIMIT(""),

	/** For R2DBC: sets the {@link #WAIT_LIMIT} to <code>{value}</code>. */
	SET_WAIT_LIMIT(""),

	/**
	 * A query for the schema of unqualified names, if the driver can report an outdated
	 * one. Optional.
	 */
	CURRENT_SCHEMA(""),

	/** Returns a row if the server is a read replica. Optional. */
	IS_REPLICA(""),

	/**
	 * Returns the first name of a run from {@code :first} on. It runs at startup, so it
	 * should not wait for open transactions, and may see their rows.
	 */
	RUN_SELECT_NAME("SELECT name FROM lock_run WHERE name >= :first ORDER BY name {limit}"),

	/** Returns a row if the transaction has written nothing. Optional. */
	HAS_NOT_WRITTEN(""),

	/**
	 * In place of {@link #HAS_NOT_WRITTEN}: returns rows whose last column changes when
	 * the session writes. Optional.
	 */
	WRITE_COUNTERS(""),

	/**
	 * Releases <code>{rows}</code> entries of the backend 'jdbc' by setting
	 * {@code expires_at} to 0. It changes nothing unless it can lock all of their rows
	 * without waiting, and all are unexpired and fulfill the condition
	 * <code>{own}</code>. <code>{names}</code> is the list of their names. Optional.
	 */
	ENTRY_RELEASE_ALL(""),

	/**
	 * {@link #FENCE_SELECT_NEWEST} without a wait: returns no row if another transaction
	 * has locked it. Optional: without it, each caller of a blocked key keeps a
	 * connection while it waits.
	 */
	FENCE_TRY_LOCK(""),

	/**
	 * Inserts the row of a resource unless it exists, and fails as
	 * {@link SqlError#BLOCKED} instead of waiting for another insert. Necessary with
	 * {@link #FENCE_TRY_LOCK} if {@code READ UNCOMMITTED} hides uncommitted rows.
	 */
	FENCE_TRY_INSERT(""),

	/**
	 * Deletes up to <code>{rows}</code> rows of <code>{table}</code>: those whose primary
	 * key <code>{key}</code> is in the list <code>{keys}</code>, and that fulfill
	 * <code>{old}</code>. It must skip locked rows instead of waiting, and lock no other
	 * rows. Optional: without it, each old row costs a statement.
	 */
	DELETE_UNLOCKED("");

	private final String standard;

	SqlText(String standard) {
		this.standard = standard;
	}

	String standard() {
		return this.standard;
	}

}
