package org.lockspring.sql.internal;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Finds the queries, writes and function calls anywhere in one statement. */
final class SqlExpressions {

	/** After these words, a name and a parenthesis are a table or a type. */
	private static final Set<String> BEFORE_COLUMNS = Set.of("INTO", "INSERT", "REPLACE", "IGNORE", "AS", "WITH",
			"RECURSIVE");

	/** With this condition, the library asks whether a table exists. */
	private static final List<String> NO_ROWS = List.of("WHERE", SqlWords.OTHER, "=", "0");

	private final Set<SqlEffect> effects = EnumSet.noneOf(SqlEffect.class);

	/** The blocks around the current one. */
	private final Deque<Block> outer = new ArrayDeque<>();

	private Block block = Block.EXPRESSION;

	private SqlExpressions() {
	}

	static Set<SqlEffect> read(List<String> words, SqlSyntax syntax) {
		SqlExpressions found = new SqlExpressions();
		for (int i = 0; i < words.size(); i++) {
			found.read(SqlStatements.word(words, i - 1), words.get(i), SqlStatements.word(words, i + 1));
		}
		if (!words.subList(Math.max(words.size() - NO_ROWS.size(), 0), words.size()).equals(NO_ROWS)) {
			found.replace(Block.EXPRESSION);
		}
		if (found.outer.contains(Block.READING)) {
			found.effects.add(SqlEffect.QUERIES);
		}
		// InnoDB locks the newest rows for the subqueries of a write
		if (syntax == SqlSyntax.MYSQL && found.effects.contains(SqlEffect.WRITES)) {
			found.effects.remove(SqlEffect.QUERIES);
		}
		return found.effects;
	}

	private void read(String last, String word, String next) {
		if (next.equals("(") && SqlWords.isName(word) && !BEFORE_COLUMNS.contains(last)
				&& !HarmlessWords.contains(word)) {
			this.effects.add(SqlEffect.CALLS_FUNCTION);
		}
		switch (word) {
			case "(" -> {
				this.outer.push(this.block);
				this.block = Block.EXPRESSION;
			}
			case ")" -> replace(this.outer.isEmpty() ? Block.EXPRESSION : this.outer.pop());
			case "SELECT" -> replace(Block.STATEMENT);
			case "TABLE" -> replace(Block.READING);
			case "FROM", "JOIN", "USING" -> {
				// Without a statement, FROM is part of a function's arguments
				if (this.block == Block.STATEMENT && !last.equals("DELETE") && !last.equals("DISTINCT")) {
					table(next);
				}
			}
			case "UPDATE", "SHARE", "DELETE" -> {
				if (last.equals("FOR") || last.equals("KEY") || last.equals("IN")) {
					this.block = Block.EXPRESSION; // it locks the newest rows
				}
				else if (!word.equals("SHARE") && !last.equals("AS")) {
					write();
				}
			}
			// The first two are also functions
			case "INSERT", "REPLACE", "MERGE" -> {
				if (next.equals("INTO") || (last.isEmpty() && !next.equals("("))) {
					write();
				}
			}
			default -> {
			}
		}
	}

	private void table(String name) {
		if (name.startsWith("INFORMATION_SCHEMA.") || name.startsWith("PERFORMANCE_SCHEMA.")) {
			this.effects.add(SqlEffect.INSPECTS);
		}
		else if (!name.equals("DUAL")) {
			this.block = Block.READING;
		}
	}

	private void write() {
		this.effects.add(SqlEffect.WRITES);
		replace(Block.STATEMENT);
	}

	private void replace(Block next) {
		if (this.block == Block.READING) {
			this.effects.add(SqlEffect.QUERIES);
		}
		this.block = next;
	}

	/** What the words inside one pair of parentheses have shown so far. */
	private enum Block {

		EXPRESSION,

		/** A query or a write, which has named no table to read from. */
		STATEMENT,

		/** It reads a table, and has no locking clause yet. */
		READING

	}

}
