package org.lockspring.sql.internal;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

import org.springframework.util.ConcurrentLruCache;

/**
 * What a text of SQL may do to rows and to its transaction. It errs only on the safe
 * side: whatever is not known to be harmless counts as a program that reads, writes and
 * commits. It cannot see the functions behind a view, an operator or a trigger.
 */
public final class SqlKind {

	public static final SqlKind EMPTY = new SqlKind(EnumSet.noneOf(SqlEffect.class));

	/** Stands for a {@link PlainSql} text of which nothing more has to be known. */
	public static final SqlKind PLAIN = new SqlKind(EnumSet.of(SqlEffect.EVALUATES));

	/** A plain query of a table. */
	public static final SqlKind QUERY = new SqlKind(EnumSet.of(SqlEffect.EVALUATES, SqlEffect.QUERIES));

	private static final int LONGEST_KEPT = 4096;

	/** Applications send the same few texts again and again. */
	private static final ConcurrentLruCache<Text, SqlKind> recent = new ConcurrentLruCache<>(256,
			(text) -> read(text.sql(), text.syntax()));

	private final Set<SqlEffect> effects;

	private SqlKind(Set<SqlEffect> effects) {
		this.effects = effects;
	}

	/** Return the kind of a text, which may have several statements. */
	public static SqlKind of(String sql, SqlSyntax syntax) {
		return (sql.length() <= LONGEST_KEPT) ? recent.get(new Text(sql, syntax)) : read(sql, syntax);
	}

	private static SqlKind read(String sql, SqlSyntax syntax) {
		List<String> escapes = syntax.escapes();
		Set<SqlEffect> effects = SqlStatements.read(new SqlWords(sql, syntax, escapes.get(0)), syntax, true);
		// A setting that the library cannot see then decides where a string ends
		if (sql.contains("\\'") || sql.contains("\\\"")) {
			for (String quotes : escapes.subList(1, escapes.size())) {
				Set<SqlEffect> other = SqlStatements.read(new SqlWords(sql, syntax, quotes), syntax, false);
				// These words are probably inside a string, which is no reason to refuse
				if (other.contains(SqlEffect.CONTROLS) && !effects.contains(SqlEffect.CONTROLS)) {
					other.addAll(List.of(SqlEffect.RUNS_PROGRAM, SqlEffect.MAY_COMMIT));
				}
				other.removeAll(
						List.of(SqlEffect.CONTROLS, SqlEffect.BEGINS, SqlEffect.ENDS, SqlEffect.SETS_AUTO_COMMIT));
				effects.addAll(other);
			}
		}
		return new SqlKind(effects);
	}

	/** Return the kind of this text and another one in a batch. */
	public SqlKind and(SqlKind other) {
		Set<SqlEffect> both = EnumSet.of(SqlEffect.SEVERAL);
		both.addAll(this.effects);
		both.addAll(other.effects);
		return new SqlKind(both);
	}

	public boolean has(SqlEffect effect) {
		return this.effects.contains(effect);
	}

	public boolean mayWrite() {
		return has(SqlEffect.WRITES) || runsCode();
	}

	/** Return whether it is a query of any kind, or may contain one. */
	public boolean mayRead() {
		return mayReadSnapshot() || (has(SqlEffect.EVALUATES) && !has(SqlEffect.WRITES) && !has(SqlEffect.CONFIGURES));
	}

	/** Return whether it may return or use rows of the transaction's snapshot. */
	public boolean mayReadSnapshot() {
		return has(SqlEffect.QUERIES) || runsCode();
	}

	/** Return whether a transaction at REPEATABLE READ may have a snapshot afterwards. */
	public boolean mayTakeSnapshot(SqlSyntax syntax) {
		return mayReadSnapshot() || has((syntax == SqlSyntax.MYSQL) ? SqlEffect.INSPECTS : SqlEffect.EVALUATES);
	}

	private boolean runsCode() {
		return has(SqlEffect.CALLS_FUNCTION) || has(SqlEffect.RUNS_PROGRAM);
	}

	/** Return whether an error undoes all of it, also in auto-commit mode. */
	public boolean isAtomic() {
		return !has(SqlEffect.SEVERAL) && !has(SqlEffect.RUNS_PROGRAM);
	}

	@Override
	public String toString() {
		return this.effects.toString();
	}

	private record Text(String sql, SqlSyntax syntax) {
	}

}
