package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.InnerCommits;
import org.lockspring.jdbc.internal.DriverSetting;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.OwnerColumn;
import org.lockspring.jdbc.internal.RowBlockedException;
import org.lockspring.jdbc.internal.UnusableTableException;
import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlText;
import org.lockspring.sql.SqlTrait;
import org.lockspring.sql.internal.FenceClaim;

import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.QueryTimeoutException;

/**
 * Makes {@linkplain FenceClaim claims} on the connections of one session.
 *
 * @param since as {@link org.lockspring.transaction.internal.Claimant#uncommittedSince},
 * if its claims have to look for {@link OlderWrites}
 */
public record FenceTable(JdbcSession session, OwnerColumn owners, InnoDbStamps stamps, ClaimAdditions added,
		OptionalLong since) {

	FenceTable(JdbcSession session, OwnerColumn owners, InnoDbStamps stamps) {
		this(session, owners, stamps, ClaimAdditions.NONE, OptionalLong.empty());
	}

	FenceTable withTimeout(Duration timeout) {
		return new FenceTable(this.session.withTimeout(timeout), this.owners, this.stamps, this.added, this.since);
	}

	FenceTable after(OptionalLong firstClaim) {
		return (firstClaim.isPresent() && OlderWrites.canBeFound(this.session))
				? new FenceTable(this.session, this.owners, this.stamps, this.added, firstClaim) : this;
	}

	FenceTable with(ClaimAdditions further) {
		return new FenceTable(this.session, this.owners, this.stamps, this.added.and(further), this.since);
	}

	FenceTable with(Map<String, ?> parameters) {
		return with(ClaimAdditions.of(List.of(), parameters));
	}

	/** Return whether the table exists, without an effect on an open transaction. */
	public boolean exists() {
		try {
			return !this.session.query("{fence_exists}").isEmpty();
		}
		catch (UnusableTableException ex) {
			return false;
		}
	}

	/** Return whether the transaction sees a newer token, without locking its row. */
	public boolean hasNewer(FenceClaim claim) {
		return !this.session.query("{fence_select} AND token > :token AND {may_scan}", row(claim)).isEmpty();
	}

	/**
	 * Return whether a claim is known to wait for another transaction. Does not wait, and
	 * needs auto-commit. Avoids errors where it can, because servers and drivers log
	 * them.
	 */
	boolean isBlocked(FenceClaim claim) {
		SqlDialect dialect = this.session.dialect();
		Map<String, ?> row = row(claim);
		if (dialect.text(SqlText.FENCE_TRY_LOCK).isEmpty() || !this.session.query("{fence_try_lock}", row).isEmpty()) {
			return false;
		}
		if (dialect.text(SqlText.FENCE_TRY_INSERT).isEmpty()) {
			return !this.session.queryAt(Connection.TRANSACTION_READ_UNCOMMITTED, "{fence_select}", row).isEmpty();
		}
		try {
			return !this.session.query("{fence_select}", row).isEmpty()
					|| this.session.update("{fence_try_insert}", row) == 0;
		}
		catch (RowBlockedException ex) {
			return true;
		}
	}

	/**
	 * Return whether a claim that has timed out would still wait for the same
	 * transaction. Needs auto-commit, and may repeat the claim, because no query shows a
	 * gap lock.
	 */
	boolean staysBlocked(FenceClaim claim) {
		try {
			// After a newer commit, it is a healthy holder that has the row
			if (hasNewer(claim)) {
				return false;
			}
			if (isBlocked(claim)) {
				return true;
			}
			claim(claim, true);
			return false;
		}
		catch (StaleFencingTokenException ex) {
			return false;
		}
		catch (QueryTimeoutException | RowBlockedException ex) {
			return true;
		}
	}

	public void require() {
		this.session.query("{fence_select}", Map.of("resource", new SqlKey("?")));
		this.session.verifyServer();
	}

	/**
	 * Claim a resource in an open transaction.
	 * @param hasRead whether the transaction may have read data
	 * @param expired whether the lease is known to have ended. Its claim avoids the error
	 * of a refusal, which leaves the row locked without a mark until the next statement
	 * @throws CannotAcquireLockException if the transaction's snapshot is older than the
	 * newest claim
	 */
	void claimInTransaction(FenceClaim claim, boolean hasRead, boolean expired) {
		// Before any statement, after which InnoDB could no longer tell
		boolean compares = hasRead && this.session.mayHaveStaleSnapshot();
		requireNoOlderWrites(claim);
		if (compares) {
			SnapshotComparison comparison = new SnapshotComparison(this.session, List.of(claim), () -> lockRow(claim),
					() -> select("{fence_select}", claim));
			SnapshotComparison.Rows newest = lockRow(claim);
			if (comparison.postpone(newest)) {
				return;
			}
			comparison.require(newest);
		}
		if (expired) {
			claimAndCount(claim, false);
		}
		else {
			write(claim, false);
		}
	}

	private void requireNoOlderWrites(FenceClaim claim) {
		this.since.ifPresent((time) -> OlderWrites.requireNone(this, claim, time));
	}

	/**
	 * Claim a resource with one request, unless a newer holder has recorded a commit.
	 * @return {@code false} if the claim was refused, or the database cannot do that
	 */
	boolean claimAndCheck(FenceClaim claim) {
		SqlDialect dialect = this.session.dialect();
		return dialect.has(SqlTrait.ABORTS_ON_ERROR) && !dialect.text(SqlText.FENCE_CLAIM).isEmpty()
				&& claimAndCheck("{fence_claim}", claim);
	}

	/** The same with another statement than {@link SqlText#FENCE_CLAIM}. */
	boolean claimAndCheck(String statement, FenceClaim claim) {
		this.session.verifyServer();
		FenceClaim inner = new FenceClaim(InnerCommits.of(claim.resource()), claim.token(), claim.namespace(), true);
		Map<String, Object> row = new HashMap<>(row(claim));
		row.put("inner", new SqlKey(inner.key()));
		// The first statement cannot see what was committed while it waited for the row
		return this.session.updateTwice(upsert(statement), row) > 0;
	}

	/** Claim with one statement, and return whether it has changed the row. */
	boolean upsert(String statement, FenceClaim claim) {
		this.session.verifyServer();
		return this.session.update(upsert(statement), row(claim)) > 0;
	}

	private String upsert(String statement) {
		return this.added.upsert(statement, this.session.dialect());
	}

	/** Lock the row without changing it, and return its newest version. */
	private SnapshotComparison.Rows lockRow(FenceClaim claim) {
		this.session.insertUnlessPresent(this.added.insert(), row(claim));
		return select("{fence_select_newest}", claim);
	}

	private SnapshotComparison.Rows select(String query, FenceClaim claim) {
		List<SqlRow> found = this.session.query(query, row(claim));
		return (same) -> found;
	}

	/**
	 * Claim a resource.
	 * @param autoCommit whether each statement is a transaction
	 */
	void claim(FenceClaim claim, boolean autoCommit) {
		if (autoCommit && this.since.isPresent()) {
			// The row must stay locked between the check and the write
			this.session.inTransaction(() -> {
				claim(claim, false);
				return true;
			});
			return;
		}
		requireNoOlderWrites(claim);
		write(claim, autoCommit);
	}

	private void write(FenceClaim claim, boolean autoCommit) {
		// After a refusal, this restores the additions, and finds the reason
		if (!this.session.isInnoDb() || !claimAtOnce(claim)) {
			claimAndCount(claim, autoCommit);
		}
	}

	private boolean claimAtOnce(FenceClaim claim) {
		this.session.verifyServer();
		try {
			this.session.update(this.added.claimOrFail(stamp()), row(claim));
			return true;
		}
		catch (DataIntegrityViolationException ex) {
			return false; // InnoDB has undone only this statement
		}
	}

	private void claimAndCount(FenceClaim claim, boolean autoCommit) {
		this.session.verifyServer();
		Map<String, ?> row = row(claim);
		boolean claimed = this.session.dialect().text(SqlText.FENCE_UPSERT).isEmpty()
				? insertAndUpdate(claim, row, autoCommit) : this.session.update(upsert("{fence_upsert}"), row) > 0;
		if (!claimed) {
			claim.requireAccepted(this.session.query("{fence_select_newest}", row), this.session.database().tables());
		}
	}

	private boolean insertAndUpdate(FenceClaim claim, Map<String, ?> row, boolean autoCommit) {
		// An UPDATE without a row could lock a gap, and block the INSERT of others
		if ((autoCommit || !this.session.dialect().has(SqlTrait.LOCKS_GAPS)) && update(row)) {
			return true;
		}
		if (this.session.dialect().has(SqlTrait.LOCKS_GAPS) && DriverSetting.REPLAY.isIn(this.session.url())) {
			insertOrFail(claim, row);
		}
		else {
			this.session.insertUnlessPresent(this.added.insert(), row);
		}
		return update(row);
	}

	private boolean update(Map<String, ?> row) {
		return this.session.update(this.session.dialect().text(SqlText.FENCE_UPDATE).replace("{time}", stamp()),
				row) > 0;
	}

	/** Return the expression for the time of a claim that changes its row. */
	String stamp() {
		return this.stamps.expression(this.session);
	}

	private void insertOrFail(FenceClaim claim, Map<String, ?> row) {
		try {
			this.session.update(this.added.insertOrFail(), row);
		}
		catch (DataIntegrityViolationException ex) {
			claim.requireAccepted(this.session.query("{fence_select_newest}", row), this.session.database().tables());
			throw ex;
		}
	}

	Map<String, ?> row(FenceClaim claim) {
		Map<String, Object> row = claim.parameters(this.owners.width(this.session));
		if (!this.added.parameters().isEmpty()) {
			row = new HashMap<>(row);
			row.putAll(this.added.parameters());
		}
		return row;
	}

}
