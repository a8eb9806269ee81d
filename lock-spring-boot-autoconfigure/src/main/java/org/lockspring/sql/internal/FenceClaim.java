package org.lockspring.sql.internal;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.FencingTokenRegressionException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.StoredOwner;
import org.lockspring.fencing.internal.TokenLimit;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlText;

/**
 * A claim in the table {@code lock_fence}, which remembers the newest token of each
 * resource. It is a conditional write to one row, which serializes all claims, and is
 * therefore correct at every isolation level.
 *
 * @param resource the name of the resource
 * @param token the token of the caller
 * @param namespace the origin of the token. A row keeps the namespace of its first claim
 * @param sent whether the token comes from a sender. Its origin is unknown, like that of
 * a row in the namespace {@code none}, so only the numbers are compared. The same rule
 * applies to a row from {@code memory}, which a test has left
 * @since 0.1.0
 */
public record FenceClaim(String resource, FencingToken token, String namespace, boolean sent) {

	private static final Log logger = LogFactory.getLog(FenceClaim.class);

	private static final int MAX_RESOURCE_BYTES = 256;

	private static final String HASHED = "#sha256:";

	/**
	 * Return the key of the row. Two different names never become equal, because the
	 * SHA-256 hash replaces one that is too long, or that a driver or a database could
	 * change.
	 * @return the key
	 */
	public String key() {
		boolean fits = !this.resource.startsWith(HASHED) && isPlain(this.resource)
				&& this.resource.getBytes(StandardCharsets.UTF_8).length <= MAX_RESOURCE_BYTES;
		return fits ? this.resource : HASHED + StoredOwner.digest(this.resource);
	}

	/** Return whether a text has neither control characters nor lone surrogates. */
	private static boolean isPlain(String text) {
		int i = 0;
		while (i < text.length()) {
			int c = text.codePointAt(i);
			if (Character.isISOControl(c) || (c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE)) {
				return false;
			}
			i += Character.charCount(c);
		}
		return true;
	}

	/**
	 * Return the parameters of the statements whose names begin with {@code FENCE_}.
	 * @param ownerWidth the width of the column {@code owner}
	 * @return the parameters
	 */
	public Map<String, Object> parameters(int ownerWidth) {
		// Equal tokens belong to the same acquisition if one of them has no owner. A row
		// may have either form of the owner, because its column can be widened at any
		// time
		String owner = this.token.owner();
		String text = StoredOwner.fit(owner, Integer.MAX_VALUE);
		String digest = StoredOwner.digest(owner);
		return Map.of("resource", new SqlKey(key()), "token", this.token.value(), "owner",
				(text.length() <= ownerWidth) ? text : digest, "text", text, "digest", digest, "anonymous",
				owner.isEmpty() ? 1 : 0, "namespace", this.namespace, "sent", this.sent ? 1 : 0);
	}

	/**
	 * Return whether a row contains this claim.
	 * @param row a result of {@link SqlText#FENCE_SELECT}
	 * @return whether it has the same token and owner
	 */
	public boolean isIn(SqlRow row) {
		return row.number(0) == this.token.value() && StoredOwner.matches(row.text(1), this.token.owner());
	}

	/**
	 * Return whether a row would accept this claim.
	 * @param row a result of {@link SqlText#FENCE_SELECT_NEWEST}
	 * @return whether it has this claim, or an older one of the same origin
	 */
	public boolean follows(SqlRow row) {
		return (row.number(0) < this.token.value() || isIn(row)) && hasOrigin(row);
	}

	private boolean hasOrigin(SqlRow row) {
		return this.sent || List.of(this.namespace, "none", "memory").contains(row.text(2));
	}

	/**
	 * Return whether a snapshot contains the work of all earlier holders.
	 * @param seen the result of {@link SqlText#FENCE_SELECT}, after the row was locked
	 * @param newest the result of {@link SqlText#FENCE_SELECT_NEWEST}
	 * @return whether the snapshot has the newest row, or a claim of the same lease,
	 * whose other transactions update the row too
	 */
	public boolean isCurrent(List<SqlRow> seen, List<SqlRow> newest) {
		return seen.equals(newest) || seen.stream().anyMatch(this::isIn);
	}

	/**
	 * Explain why the claim has changed no row.
	 * @param rows the result of {@link SqlText#FENCE_SELECT_NEWEST}
	 * @param tables the names of the tables
	 * @throws StaleFencingTokenException if the row refuses the token. If the method
	 * returns, the driver has not counted a row that had the same values before
	 * @throws LockUnavailableException if the row was deleted meanwhile
	 */
	public void requireAccepted(List<SqlRow> rows, LockTables tables) {
		String table = tables.rename("lock_fence");
		SqlRow row = rows.isEmpty() ? null : rows.get(0);
		if (row != null && !hasOrigin(row)) {
			throw new FencingTokenRegressionException(this.resource, this.token, newest(row),
					("its tokens come from '%s', this one from '%s', and they cannot be compared. When no process "
							+ "acquires locks from '%1$s' any more, run: DELETE FROM %3$s WHERE namespace = '%4$s'")
						.formatted(row.text(2), this.namespace, table, row.text(2).replace("'", "''")));
		}
		if (row == null || row.number(0) < this.token.value()) {
			throw new LockUnavailableException(
					"The row of '%s' in %s was deleted during the claim. Try again".formatted(this.resource, table),
					null, true);
		}
		if (row.number(0) > this.token.value()) {
			throw new StaleFencingTokenException(this.resource, this.token, newest(row),
					"a later acquisition has claimed it, so this lease has ended" + TokenLimit.recovery(this.token,
							newest(row), "run: DELETE FROM " + table + " WHERE token = " + row.number(0)));
		}
		if (!isIn(row)) {
			String reason = ("two acquisitions, '%s' and '%s', have the same token. The store of the locks repeats its "
					+ "tokens, and its locks do not exclude each other")
				.formatted(row.text(1), StoredOwner.fit(this.token.owner(), Integer.MAX_VALUE));
			logger.error("'" + this.resource + "' was claimed twice: " + reason);
			throw new StaleFencingTokenException(this.resource, this.token, newest(row), reason);
		}
	}

	private static FencingToken newest(SqlRow row) {
		return new FencingToken(row.number(0), row.text(1));
	}

}
