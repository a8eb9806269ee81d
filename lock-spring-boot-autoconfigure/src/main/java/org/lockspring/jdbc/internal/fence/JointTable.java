package org.lockspring.jdbc.internal.fence;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlText;
import org.lockspring.sql.internal.FenceClaim;

import org.springframework.dao.DataIntegrityViolationException;

/**
 * Makes the claims of several resources with one statement, in the order of their list.
 * Only for the built-in dialects of PostgreSQL, MySQL and MariaDB.
 * <p>
 * It accepts an equal token only with the same form of the owner, and so never more than
 * the {@link FenceTable} would.
 *
 * @param table its additions are made once
 * @param marks for InnoDB: the further rows that follow the row of a claim
 * @param condition for PostgreSQL: a WHERE clause for all claims, or empty
 */
public record JointTable(FenceTable table, List<FenceClaim> claims, Map<FenceClaim, ClaimAdditions> marks,
		String condition) {

	// With arrays, all sizes have the same statement
	private static final String INSERT_ARRAYS = """
			INSERT INTO lock_fence (resource, token, owner, namespace, updated_at)
			SELECT claim.resource, claim.token, claim.owner, :namespace, {time}
			FROM unnest(CAST(:resources AS TEXT[]), CAST(:tokens AS BIGINT[]), CAST(:owners AS TEXT[]))
				WITH ORDINALITY AS claim (resource, token, owner, place)
			{condition} ORDER BY claim.place""";

	private static final String SELECT = "SELECT token, owner, namespace, updated_at, resource FROM lock_fence ";

	private static final int RESOURCE_COLUMN = 4;

	JointTable(FenceTable table, List<FenceClaim> claims) {
		this(table, claims, Map.of(), "");
	}

	JdbcSession session() {
		return this.table.session();
	}

	JointTable withMarks(Map<FenceClaim, ClaimAdditions> rows, Duration timeout) {
		return new JointTable(this.table.withTimeout(timeout), this.claims, rows, this.condition);
	}

	JointTable onlyIf(String sql, Map<String, ?> parameters) {
		return new JointTable(this.table.with(parameters), this.claims, this.marks, "WHERE " + sql);
	}

	/**
	 * As {@link FenceTable#claimInTransaction}.
	 * @return {@code false} unless every claim was accepted. Any of the rows may be
	 * locked all the same
	 */
	boolean claim(boolean hasRead) {
		session().verifyServer();
		if (hasRead && session().mayHaveStaleSnapshot()) {
			SnapshotComparison comparison = new SnapshotComparison(session(), this.claims, this::lockRows,
					() -> select(""));
			SnapshotComparison.Rows newest = lockRows();
			if (comparison.postpone(newest)) {
				return true;
			}
			// A row that is returned under another name would seem unchanged
			if (this.claims.stream().anyMatch((claim) -> newest.of(claim).isEmpty())
					|| comparison.findOutdated(newest).isPresent()) {
				return false;
			}
		}
		return session().isInnoDb() ? claimOrFail() : claimAndCount();
	}

	/** As {@link FenceTable#hasNewer}, for any of the claims. */
	boolean hasNewer() {
		SnapshotComparison.Rows rows = select(" AND {may_scan}");
		return this.claims.stream()
			.anyMatch((claim) -> rows.of(claim).stream().anyMatch((row) -> row.number(0) > claim.token().value()));
	}

	/** PostgreSQL counts an accepted claim as one row, and a refused one as none. */
	private boolean claimAndCount() {
		SqlDialect dialect = session().dialect();
		String upsert = dialect.text(SqlText.FENCE_UPSERT)
			.replace("{fence_insert}", INSERT_ARRAYS.replace("{condition}", this.condition))
			.replace("{fence_accepts}", accepts("excluded.token", "excluded.owner"));
		int width = this.table.owners().width(session());
		Map<String, Object> parameters = common(width);
		parameters.put("resources", resources());
		parameters.put("tokens", this.claims.stream().mapToLong((claim) -> claim.token().value()).toArray());
		parameters.put("owners",
				this.claims.stream()
					.map((claim) -> Objects.requireNonNull(claim.parameters(width).get("owner")))
					.toArray(String[]::new));
		return session().update(this.table.added().upsert(upsert, dialect), parameters) == this.claims.size();
	}

	/** InnoDB's count could hide a refusal, so the first one fails the statement. */
	private boolean claimOrFail() {
		try {
			insert("token = IF(" + (hasFurtherRows() ? "resource IN (:further) OR " : "") + "("
					+ accepts("VALUES(token)", "VALUES(owner)") + "), VALUES(token), " + ClaimAdditions.REFUSAL
					+ "), owner = VALUES(owner), updated_at = " + this.table.stamp());
			return true;
		}
		catch (DataIntegrityViolationException ex) {
			return false; // InnoDB has undone only this statement
		}
	}

	private SnapshotComparison.Rows lockRows() {
		insert(hasFurtherRows() ? Stream.of("token", "owner", "updated_at")
			.map("%1$s = IF(resource IN (:further), VALUES(%1$s), %1$s)"::formatted)
			.collect(Collectors.joining(", ")) : "resource = resource");
		return select(" FOR UPDATE");
	}

	private boolean hasFurtherRows() {
		return !this.marks.isEmpty() || !this.table.added().rows().isEmpty();
	}

	/** Send InnoDB's upsert, in which {@code :further} names all rows but the claims'. */
	private void insert(String assignments) {
		int width = this.table.owners().width(session());
		Map<String, Object> parameters = common(width);
		List<SqlDatabase.Bound> rows = new ArrayList<>();
		List<SqlDatabase.Bound> further = new ArrayList<>();
		BiConsumer<ClaimAdditions, Map<String, ?>> add = (additions, values) -> additions.rows().forEach((name) -> {
			rows.add(session().database().bind(ClaimAdditions.furtherRow(name), values));
			further.add(session().database().bind(name, values));
		});
		for (FenceClaim claim : this.claims) {
			rows.add(session().database().bind(ClaimAdditions.KEY_ROW, claim.parameters(width)));
			// Directly after its row, because the statement may wait for the next one
			ClaimAdditions mark = this.marks.getOrDefault(claim, ClaimAdditions.NONE);
			add.accept(mark, mark.parameters());
		}
		add.accept(this.table.added(), parameters);
		parameters.putAll(Map.of("rows", rows, "further", further));
		session().update(ClaimAdditions.INSERT + ":rows ON DUPLICATE KEY UPDATE " + assignments
				+ this.table.added().assignments(), parameters);
	}

	/** Return {@link SqlText#FENCE_ACCEPTS} for the row that an upsert proposes. */
	private String accepts(String token, String owner) {
		return session().dialect()
			.text(SqlText.FENCE_ACCEPTS)
			.replace(":token", token)
			.replace(":text", owner)
			.replace(":digest", owner);
	}

	/** The claims have the same origin. */
	private Map<String, Object> common(int width) {
		Map<String, Object> parameters = new HashMap<>(this.claims.get(0).parameters(width));
		parameters.put("anonymous", 0);
		parameters.putAll(this.table.added().parameters());
		return parameters;
	}

	private SnapshotComparison.Rows select(String suffix) {
		// InnoDB could scan, and lock, all of a small table
		List<SqlRow> found = session().isInnoDb()
				? session().query(SELECT + "FORCE INDEX (PRIMARY) WHERE resource IN (:resources)" + suffix,
						Map.of("resources", this.claims.stream().map(this::bindKey).toList()))
				: session().query(SELECT + "WHERE resource = ANY (CAST(:resources AS TEXT[]))" + suffix,
						Map.of("resources", resources()));
		Map<String, List<SqlRow>> rows = found.stream()
			.collect(Collectors.groupingBy((row) -> row.text(RESOURCE_COLUMN), Collectors
				.mapping((row) -> new SqlRow(row.values().subList(0, RESOURCE_COLUMN)), Collectors.toList())));
		return (claim) -> rows.getOrDefault(claim.key(), List.of());
	}

	private SqlDatabase.Bound bindKey(FenceClaim claim) {
		return session().database().bind(":resource", Map.of("resource", new SqlKey(claim.key())));
	}

	private String[] resources() {
		return this.claims.stream().map(FenceClaim::key).toArray(String[]::new);
	}

}
