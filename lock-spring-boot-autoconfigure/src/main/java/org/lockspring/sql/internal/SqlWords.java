package org.lockspring.sql.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Splits a text into statements, and those into words, by a server's rules for quotes and
 * comments. A word is in upper case. A quoted or qualified name keeps its first quote and
 * its dots, so it never equals a keyword.
 */
final class SqlWords {

	/** Stands for a literal or a symbol, except for parentheses, {@code =} and 0. */
	static final String OTHER = "?";

	private static final Pattern DOLLAR_QUOTE = Pattern.compile("\\$(?:[A-Za-z_\\P{ASCII}][\\w\\P{ASCII}]*+)?\\$");

	private static final Pattern CONDITIONAL_COMMENT = Pattern.compile("/\\*M?!\\d*");

	private final String sql;

	private final SqlSyntax syntax;

	/** The quotes inside which a backslash escapes. */
	private final String escaping;

	private int position;

	private boolean unclosed;

	private boolean ambiguous;

	SqlWords(String sql, SqlSyntax syntax, String escaping) {
		this.sql = sql;
		this.syntax = syntax;
		this.escaping = escaping;
	}

	boolean hasNext() {
		return this.position < this.sql.length();
	}

	/** Return whether the text has ended inside quotes. */
	boolean isUnclosed() {
		return this.unclosed;
	}

	/** Return whether a server may read the text so far differently. */
	boolean isAmbiguous() {
		return this.ambiguous;
	}

	/** Return the words up to the next semicolon. */
	List<String> nextStatement() {
		List<String> words = new ArrayList<>();
		boolean qualified = false;
		while (hasNext()) {
			char first = this.sql.charAt(this.position++);
			if (first == ';') {
				break;
			}
			if (first <= ' ' || skipComment(first)) {
				continue;
			}
			if (first == '.' && !words.isEmpty()) {
				qualified = true;
				continue;
			}
			String word = word(first);
			if (qualified && isName(word)) {
				word = words.remove(words.size() - 1) + "." + word;
			}
			words.add(word);
			qualified = false;
		}
		return words;
	}

	/** Return whether a word is a name or a keyword. */
	static boolean isName(String word) {
		return word.length() > 1 || Character.isLetter(word.charAt(0)) || word.charAt(0) == '_'
				|| word.charAt(0) >= 0x80;
	}

	private String word(char first) {
		int start = this.position - 1;
		if (first == '\'') {
			skipQuoted(first, this.escaping.indexOf(first) >= 0);
			return OTHER;
		}
		if (first == '"' || (first == '`' && this.syntax != SqlSyntax.POSTGRESQL)) {
			skipQuoted(first, this.escaping.indexOf(first) >= 0);
			return upperCase(start, Math.max(start + 2, this.position - 1));
		}
		if (this.syntax != SqlSyntax.MYSQL && skipPrefixedString(first, start)) {
			return OTHER;
		}
		if (isDigit(first)) {
			while (isDigit(charAt(this.position)) || charAt(this.position) == '.') {
				this.position++;
			}
			return (first == '0' && this.position == start + 1) ? "0" : OTHER;
		}
		if (isInName(first)) {
			while (isInName(charAt(this.position))) {
				this.position++;
			}
			return upperCase(start, this.position);
		}
		return switch (first) {
			case '(' -> "(";
			case ')' -> ")";
			case '=' -> "=";
			default -> OTHER;
		};
	}

	/** Skip {@code E'..'} or {@code $tag$..$tag$}. */
	private boolean skipPrefixedString(char first, int start) {
		if ((first == 'E' || first == 'e') && charAt(this.position) == '\'' && this.syntax == SqlSyntax.POSTGRESQL) {
			this.position++;
			skipQuoted('\'', true);
			return true;
		}
		if (first == '$' && skip(DOLLAR_QUOTE, start)) {
			String tag = this.sql.substring(start, this.position);
			int end = this.sql.indexOf(tag, this.position);
			// Some products have such names, and no such strings
			this.ambiguous |= end < 0;
			this.position = (end < 0) ? this.sql.length() : end + tag.length();
			return true;
		}
		return false;
	}

	private void skipQuoted(char quote, boolean escapes) {
		while (hasNext()) {
			char next = this.sql.charAt(this.position++);
			if (next == quote && charAt(this.position) != quote) {
				return;
			}
			if (next == quote || (escapes && next == '\\')) {
				this.position++;
			}
		}
		this.unclosed = true;
	}

	private boolean skipComment(char first) {
		boolean mysql = this.syntax == SqlSyntax.MYSQL;
		char second = charAt(this.position);
		if ((first == '-' && second == '-' && (!mysql || charAt(this.position + 1) <= ' ')) || (mysql && first == '#')
				|| (this.syntax == SqlSyntax.OTHER && first == '/' && second == '/')) {
			while (hasNext() && charAt(this.position) != '\n' && (mysql || charAt(this.position) != '\r')) {
				this.position++;
			}
			return true;
		}
		if (first != '/' || second != '*') {
			return false;
		}
		if (mysql && skip(CONDITIONAL_COMMENT, this.position - 1)) {
			// The server's product and version decide whether it runs these words
			this.ambiguous = true;
		}
		else {
			skipBlockComment(!mysql);
		}
		return true;
	}

	private void skipBlockComment(boolean nests) {
		this.position++;
		int depth = 1;
		while (depth > 0 && hasNext()) {
			int change = this.sql.startsWith("*/", this.position) ? -1
					: (nests && this.sql.startsWith("/*", this.position)) ? 1 : 0;
			depth += change;
			this.position += (change != 0) ? 2 : 1;
		}
		// Oracle does not nest comments, and would run the rest
		this.ambiguous |= depth > 0;
	}

	private boolean skip(Pattern pattern, int start) {
		Matcher found = pattern.matcher(this.sql).region(start, this.sql.length());
		if (!found.lookingAt()) {
			return false;
		}
		this.position = found.end();
		return true;
	}

	private String upperCase(int start, int end) {
		return this.sql.substring(start, Math.min(end, this.sql.length())).toUpperCase(Locale.ROOT);
	}

	private char charAt(int index) {
		return (index < this.sql.length()) ? this.sql.charAt(index) : ' ';
	}

	private boolean isInName(char character) {
		return character >= 0x80 || Character.isLetterOrDigit(character) || character == '_' || character == '$'
				|| (character == '@' && this.syntax != SqlSyntax.POSTGRESQL);
	}

	private static boolean isDigit(char character) {
		return character >= '0' && character <= '9';
	}

}
