package org.lockspring.sql.internal;

import java.util.regex.Pattern;

/** Recognizes the statements of an application that cannot end its transaction. */
public final class PlainSql {

	/**
	 * MySQL and MariaDB execute a comment that begins with an exclamation mark, and
	 * PostgreSQL nests comments.
	 */
	private static final Pattern PLAIN = Pattern.compile(
			"(?:[\\s(]|/\\*(?!M?!)(?>.*?(?=/\\*|\\*/))\\*/)*+(?:select|with|insert|update|delete|replace)\\b",
			Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

	private PlainSql() {
	}

	/** Return whether a text is one query or DML statement. */
	public static boolean isPlain(String sql) {
		// Every query of the application comes here, and most need no matcher
		return sql.indexOf(';') < 0 && (sql.regionMatches(true, 0, "select ", 0, 7) || PLAIN.matcher(sql).lookingAt());
	}

}
