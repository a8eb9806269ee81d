package org.lockspring.jdbc.internal;

import java.util.List;
import java.util.Locale;

/** Reads the words of SQL statements in upper case, without comments and quoted text. */
final class SqlWords {

	/** Stands for a literal or a quoted name. */
	private static final String QUOTED = "'";

	private final String sql;

	private int position;

	SqlWords(String sql) {
		this.sql = sql;
	}

	/** Return the next word of this statement, or an empty string at its end. */
	String next() {
		while (this.position < this.sql.length() && this.sql.charAt(this.position) != ';') {
			int start = this.position++;
			char first = this.sql.charAt(start);
			if (isInWord(first)) {
				while (this.position < this.sql.length() && isInWord(this.sql.charAt(this.position))) {
					this.position++;
				}
				return this.sql.substring(start, this.position).toUpperCase(Locale.ROOT);
			}
			if (first == '\'' || first == '"' || first == '`') {
				skipPast(String.valueOf(first));
				return QUOTED;
			}
			if (this.sql.startsWith("--", start) || this.sql.startsWith("# ", start)) {
				skipPast("\n");
			}
			else if (this.sql.startsWith("/*", start)) {
				skipPast("*/");
			}
			else if (this.sql.startsWith("$$", start)) {
				this.position++;
				skipPast("$$");
				return QUOTED;
			}
		}
		return "";
	}

	/** Return whether the rest of this statement has one of some words. */
	boolean skipTo(List<String> words) {
		for (String word = next(); !word.isEmpty(); word = next()) {
			if (words.contains(word)) {
				return true;
			}
		}
		return false;
	}

	/** Skip the rest of this statement, and return whether a semicolon has ended it. */
	boolean nextStatement() {
		return this.sql.indexOf(';', this.position) >= 0 && !skipTo(List.of()) && this.position++ < this.sql.length();
	}

	boolean endsWith(String text) {
		return this.sql.endsWith(text);
	}

	private void skipPast(String end) {
		int found = this.sql.indexOf(end, this.position);
		this.position = (found >= 0) ? found + end.length() : this.sql.length();
	}

	private static boolean isInWord(char character) {
		return Character.isLetterOrDigit(character) || character == '_';
	}

}
