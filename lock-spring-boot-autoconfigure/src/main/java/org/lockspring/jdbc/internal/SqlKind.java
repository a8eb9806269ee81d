package org.lockspring.jdbc.internal;

import java.util.List;

/** The effect of a statement on its transaction, as far as its text shows. */
enum SqlKind {

	/** Neither reads nor writes rows. */
	NEUTRAL,

	/** A query without a snapshot: it names no table, or locks the newest rows. */
	LOOKUP,

	/** A plain query of a table, which reads the snapshot or takes it. */
	QUERY,

	/** Changes rows: all of them, or none. */
	WRITE,

	/** A procedure or several statements. They may read, write, and fail half done. */
	PROGRAM,

	/** Changes the schema. MySQL and MariaDB commit before. */
	DDL,

	BEGIN,

	COMMIT,

	ROLLBACK,

	/** Changes the isolation level or auto-commit, of which the driver may not learn. */
	MODE,

	/** Several statements that write, and begin or end transactions themselves. */
	SCRIPT;

	private static final List<String> MODES = List.of("AUTOCOMMIT", "ISOLATION", "TRANSACTION_ISOLATION",
			"TX_ISOLATION");

	/**
	 * Return the kind of a text.
	 * @param thorough otherwise, whatever begins like a query counts as one, which is
	 * faster
	 */
	static SqlKind of(String sql, boolean thorough) {
		SqlWords words = new SqlWords(sql);
		SqlKind kind = ofNext(words, thorough);
		// The body of a routine has semicolons too
		while (kind != DDL && words.nextStatement()) {
			kind = kind.followedBy(ofNext(words, thorough));
		}
		return kind;
	}

	/** Return the kind of two statements in one text or batch. */
	SqlKind followedBy(SqlKind next) {
		if (this == NEUTRAL || next == NEUTRAL) {
			return (this == NEUTRAL) ? next : this;
		}
		if (this == LOOKUP || next == LOOKUP) {
			return (this == LOOKUP) ? next : this;
		}
		if (controls() || next.controls()) {
			return (writes() || next.writes()) ? SCRIPT : MODE;
		}
		return (writes() || next.writes()) ? PROGRAM : next;
	}

	boolean reads() {
		return this == LOOKUP || this == QUERY || this == PROGRAM;
	}

	boolean writes() {
		return this == WRITE || this == PROGRAM || this == SCRIPT;
	}

	/** Return whether it decides where transactions begin or end. */
	boolean controls() {
		return this == BEGIN || this == COMMIT || this == ROLLBACK || this == MODE || this == SCRIPT;
	}

	private static SqlKind ofNext(SqlWords words, boolean thorough) {
		return switch (words.next()) {
			case "SELECT", "WITH" -> thorough ? ofQuery(words) : QUERY;
			case "TABLE" -> QUERY;
			case "INSERT", "UPDATE", "DELETE", "MERGE", "REPLACE", "UPSERT", "TRUNCATE" -> WRITE;
			case "CALL", "EXEC", "EXECUTE", "DO", "DECLARE", "COPY", "LOAD" -> PROGRAM;
			case "CREATE", "ALTER", "DROP", "RENAME" -> words.next().equals("TEMPORARY") ? NEUTRAL : DDL;
			case "START" -> BEGIN;
			case "BEGIN" -> switch (words.next()) {
				case "", "WORK", "TRAN", "TRANSACTION", "ISOLATION", "READ" -> BEGIN;
				default -> PROGRAM;
			};
			case "COMMIT" -> COMMIT;
			case "ROLLBACK" -> words.skipTo(List.of("TO")) ? NEUTRAL : ROLLBACK;
			case "SET" -> ofSetting(words, thorough);
			default -> NEUTRAL;
		};
	}

	private static SqlKind ofSetting(SqlWords words, boolean thorough) {
		String first = words.next();
		if (first.equals("STATEMENT") && words.skipTo(List.of("FOR"))) {
			return ofNext(words, thorough); // MariaDB's prefix
		}
		return (MODES.contains(first) || words.skipTo(MODES)) ? MODE : NEUTRAL;
	}

	private static SqlKind ofQuery(SqlWords words) {
		boolean table = false;
		boolean locks = false;
		String last = "";
		for (String word = words.next(); !word.isEmpty(); last = word, word = words.next()) {
			switch (word) {
				case "UPDATE", "SHARE" -> {
					if (last.equals("FOR") || last.equals("KEY") || last.equals("IN")) {
						locks = true;
					}
					else if (word.equals("UPDATE")) {
						return WRITE;
					}
				}
				// INSERT is also a function, and MERGE a hint
				case "INTO" -> {
					if (last.equals("INSERT") || last.equals("MERGE")) {
						return WRITE;
					}
				}
				case "DELETE" -> {
					return WRITE;
				}
				case "DUAL", "INFORMATION_SCHEMA", "PERFORMANCE_SCHEMA" -> {
				}
				default -> table |= last.equals("FROM");
			}
		}
		return (table && !locks && !words.endsWith("WHERE 1 = 0")) ? QUERY : LOOKUP;
	}

}
