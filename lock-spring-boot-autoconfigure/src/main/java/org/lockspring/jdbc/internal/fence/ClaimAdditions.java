package org.lockspring.jdbc.internal.fence;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlText;

/**
 * The further work of a claim's statement, so that a {@link Mark} and a {@link Witness}
 * cost no request.
 *
 * @param rows for InnoDB: the names of further rows to insert or update, as expressions.
 * Their owner is the parameter {@code :mark}
 * @param assignments for InnoDB: follow those for existing rows, with a leading comma
 * @param call for PostgreSQL: a function call, or empty
 */
public record ClaimAdditions(List<String> rows, String assignments, String call, Map<String, ?> parameters) {

	static final ClaimAdditions NONE = new ClaimAdditions(List.of(), "", "", Map.of());

	static final String INSERT = "INSERT INTO lock_fence (resource, token, owner, namespace, updated_at) VALUES ";

	static final String KEY_ROW = "(:resource, :token, :owner, :namespace, {time})";

	/**
	 * Overflows in every SQL mode, and with any type of column. The error quotes it, and
	 * MariaDB's driver logs that.
	 */
	static final String REFUSAL = "9223372036854775807 * LENGTH(CONCAT('refused fencing token: ', resource))";

	static ClaimAdditions of(List<String> rows, Map<String, ?> parameters) {
		return new ClaimAdditions(rows, "", "", parameters);
	}

	/** Return both additions. The parameters of the other one prevail. */
	ClaimAdditions and(ClaimAdditions other) {
		Map<String, Object> all = new HashMap<>(this.parameters);
		all.putAll(other.parameters);
		return new ClaimAdditions(Stream.concat(this.rows.stream(), other.rows.stream()).toList(),
				this.assignments + other.assignments, this.call + other.call, all);
	}

	/** Return a statement that has the effect of {@link SqlText#FENCE_INSERT} too. */
	String insert() {
		return this.rows.isEmpty() ? "{fence_insert}" : insert(Stream.of(KEY_ROW), "token");
	}

	/** The same, but it overflows for a stale token: only an error stops a replay. */
	String insertOrFail() {
		String token = "token + IF(token > :token, 9223372036854775807, 0)";
		return this.rows.isEmpty() ? INSERT + KEY_ROW + " ON DUPLICATE KEY UPDATE token = " + token
				: insert(Stream.of(KEY_ROW), token);
	}

	/**
	 * Return a statement that has the effect of {@link SqlText#FENCE_UPDATE} too. It
	 * fails where that changes no row, because an insert's count cannot tell a refusal.
	 * @param stamp from {@link InnoDbStamps}
	 */
	String claimOrFail(String stamp) {
		String further = this.rows.isEmpty() ? "" : "resource IN (" + String.join(", ", this.rows) + ") OR ";
		String owner = this.rows.isEmpty() ? ":owner" : "IF(resource = :resource, :owner, :mark)";
		// The token comes first, because MySQL's assignments see the earlier ones
		return statement(Stream.of(KEY_ROW), "token = IF(" + further + "(resource = :resource AND {fence_accepts}), "
				+ ":token, " + REFUSAL + "), owner = " + owner + ", updated_at = " + stamp);
	}

	/** Return a statement that only writes the further rows. */
	String insertAlone() {
		return insert(Stream.empty(), "token");
	}

	private String insert(Stream<String> keyRow, String token) {
		return statement(keyRow, "token = IF(resource = :resource, " + token + ", :token), "
				+ "owner = IF(resource = :resource, owner, :mark), updated_at = IF(resource = :resource, updated_at, {time})");
	}

	private String statement(Stream<String> keyRow, String update) {
		return Stream.concat(keyRow, this.rows.stream().map(ClaimAdditions::furtherRow))
			.collect(Collectors.joining(", ", INSERT, " ON DUPLICATE KEY UPDATE " + update + this.assignments));
	}

	/** Return the values of one of the {@link #rows}. */
	static String furtherRow(String name) {
		return "(" + name + ", :token, :mark, :namespace, {time})";
	}

	/** Let an upsert make the call, whether it inserts its row or not. */
	String upsert(String statement, SqlDialect dialect) {
		if (this.call.isEmpty()) {
			return statement;
		}
		return statement.replace("{fence_upsert}", dialect.text(SqlText.FENCE_UPSERT))
			.replace("{fence_claim}", dialect.text(SqlText.FENCE_CLAIM))
			.replace("{fence_insert}", dialect.text(SqlText.FENCE_INSERT))
			.replace("{time}", "CASE WHEN " + this.call + " IS NOT NULL THEN {time} END");
	}

}
