package org.lockspring.sql.internal;

import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

import static org.lockspring.sql.internal.SqlEffect.BEGINS;
import static org.lockspring.sql.internal.SqlEffect.CALLS_FUNCTION;
import static org.lockspring.sql.internal.SqlEffect.CONFIGURES;
import static org.lockspring.sql.internal.SqlEffect.CONTROLS;
import static org.lockspring.sql.internal.SqlEffect.ENDS;
import static org.lockspring.sql.internal.SqlEffect.EVALUATES;
import static org.lockspring.sql.internal.SqlEffect.INSPECTS;
import static org.lockspring.sql.internal.SqlEffect.MAY_COMMIT;
import static org.lockspring.sql.internal.SqlEffect.QUERIES;
import static org.lockspring.sql.internal.SqlEffect.RUNS_PROGRAM;
import static org.lockspring.sql.internal.SqlEffect.SETS_AUTO_COMMIT;
import static org.lockspring.sql.internal.SqlEffect.SETS_OTHER_LEVEL;
import static org.lockspring.sql.internal.SqlEffect.SETS_REPEATABLE_READ;
import static org.lockspring.sql.internal.SqlEffect.SEVERAL;
import static org.lockspring.sql.internal.SqlEffect.WRITES;

/** Lists the statements whose effects are known. Any other counts as a program. */
final class SqlStatements {

	private static final Set<String> ROUTINES = Set.of("PROCEDURE", "FUNCTION", "TRIGGER", "EVENT");

	private static final Set<String> OBJECTS = Set.of("PROCEDURE", "FUNCTION", "TRIGGER", "EVENT", "TABLE", "VIEW",
			"INDEX", "TYPE", "SEQUENCE", "SCHEMA", "DATABASE");

	private static final Set<String> EXPLAINABLE = Set.of("SELECT", "WITH", "VALUES", "TABLE", "INSERT", "UPDATE",
			"DELETE", "MERGE", "REPLACE", "EXECUTE", "CREATE", "DECLARE", "REFRESH");

	private static final Set<String> SESSION_STATE = Set.of("WARNINGS", "ERRORS", "VARIABLES", "SESSION");

	private static final Pattern AUTO_COMMIT = Pattern.compile("(?:.*[.`\"]|@@)?AUTOCOMMIT");

	private final Set<SqlEffect> effects = EnumSet.noneOf(SqlEffect.class);

	private final SqlSyntax syntax;

	/** The blocks of a routine's body that are open. Its statements do not run. */
	private int blocks;

	private SqlStatements(SqlSyntax syntax) {
		this.syntax = syntax;
	}

	/**
	 * Return the effects of all statements of a text.
	 * @param withUnclosed whether to count a last statement whose quotes do not end
	 */
	static Set<SqlEffect> read(SqlWords text, SqlSyntax syntax, boolean withUnclosed) {
		SqlStatements found = new SqlStatements(syntax);
		int count = 0;
		while (text.hasNext()) {
			List<String> words = text.nextStatement();
			if (found.blocks > 0) {
				found.countBlocks(words);
			}
			else if (!words.isEmpty() && (withUnclosed || !text.isUnclosed())) {
				found.statement(words);
				count++;
			}
		}
		if (count > 1) {
			found.add(SEVERAL);
		}
		if (found.blocks > 0 || text.isAmbiguous()) {
			found.program();
		}
		return found.effects;
	}

	private void statement(List<String> all) {
		// Parentheses, or the beginning of a JDBC escape
		int start = 0;
		while (start < all.size() && !SqlWords.isName(all.get(start))) {
			start++;
		}
		List<String> words = all.subList(start, all.size());
		switch (word(words, 0)) {
			case "SELECT", "WITH", "VALUES", "TABLE" -> expressions(all, EVALUATES);
			case "INSERT", "UPDATE", "DELETE", "MERGE", "REPLACE", "UPSERT" -> expressions(all, EVALUATES, WRITES);
			default -> {
				add(CONFIGURES);
				command(words);
			}
		}
	}

	private void command(List<String> words) {
		boolean postgres = this.syntax == SqlSyntax.POSTGRESQL;
		switch (word(words, 0)) {
			case "USE", "LISTEN", "UNLISTEN", "NOTIFY", "FETCH", "MOVE", "CLOSE", "SAVEPOINT", "RELEASE", "DEALLOCATE",
					"DISCARD", "KILL", "HELP" ->
				{
				}
			case "SHOW" -> {
				if (Collections.disjoint(words, SESSION_STATE)) {
					add(INSPECTS);
				}
			}
			case "CHECKSUM" -> add(INSPECTS);
			case "SET" -> setting(words);
			case "EXPLAIN", "DESCRIBE", "DESC" -> explanation(words);
			case "CREATE", "ALTER", "DROP", "RENAME" -> definition(words);
			case "TRUNCATE" -> commitsFirst(EVALUATES, WRITES);
			case "GRANT", "REVOKE", "COMMENT", "VACUUM", "REINDEX", "CLUSTER", "OPTIMIZE", "REPAIR", "CHECK", "FLUSH" ->
				commitsFirst(EVALUATES);
			case "ANALYZE", "ANALYSE" -> {
				// MariaDB also runs a statement in this way
				if (this.syntax == SqlSyntax.MYSQL && !word(words, 1).startsWith("TABLE")
						&& !word(words, 2).equals("TABLE")) {
					explained(words);
				}
				else {
					commitsFirst(EVALUATES);
				}
			}
			case "LOCK" -> {
				if (word(words, 1).startsWith("TABLE")) {
					commitsFirst();
				}
			}
			case "UNLOCK", "RESET", "CHECKPOINT" -> mayCommit();
			case "PREPARE" -> {
				if (Set.of("TRANSACTION", "COMMIT").contains(word(words, 1))) {
					add(CONTROLS, MAY_COMMIT, ENDS);
				}
			}
			case "START" -> begin(words, word(words, 1).equals("TRANSACTION"));
			case "BEGIN" -> begin(words, postgres
					|| Set.of("", "WORK", "TRAN", "TRANSACTION", "ISOLATION", "READ").contains(word(words, 1)));
			case "COMMIT" -> end(words, MAY_COMMIT);
			case "ROLLBACK", "ABORT" -> {
				if (!words.contains("TO")) {
					end(words);
				}
			}
			case "END" -> {
				if (postgres) {
					end(words, MAY_COMMIT);
				}
				else {
					program();
				}
			}
			default -> program();
		}
	}

	private void expressions(List<String> words, SqlEffect... own) {
		add(own);
		this.effects.addAll(SqlExpressions.read(words, this.syntax));
	}

	private void program() {
		add(CONFIGURES, EVALUATES, RUNS_PROGRAM);
		mayCommit();
	}

	/** In a transaction of PostgreSQL, only the statements for that purpose commit. */
	private void mayCommit() {
		if (this.syntax != SqlSyntax.POSTGRESQL) {
			add(MAY_COMMIT);
		}
	}

	/** Note a statement before which MySQL and MariaDB are known to commit. */
	private void commitsFirst(SqlEffect... own) {
		add(own);
		mayCommit();
		if (this.syntax == SqlSyntax.MYSQL) {
			add(ENDS);
		}
	}

	private void begin(List<String> words, boolean ofTransaction) {
		if (!ofTransaction) {
			program();
			return;
		}
		commitsFirst(CONTROLS, BEGINS);
		if (words.contains("SNAPSHOT")) {
			add(QUERIES);
		}
	}

	private void end(List<String> words, SqlEffect... own) {
		add(own);
		add(CONTROLS, ENDS);
		int chain = words.indexOf("CHAIN");
		if (chain > 0 && !words.get(chain - 1).equals("NO")) {
			add(BEGINS);
		}
	}

	private void setting(List<String> words) {
		String subject = word(words, 1);
		if (subject.equals("STATEMENT") && words.contains("FOR")) {
			statement(words.subList(words.indexOf("FOR") + 1, words.size())); // MariaDB
			return;
		}
		if (subject.equals("TRANSACTION") && words.contains("ISOLATION")) {
			add(words.contains("REPEATABLE") ? SETS_REPEATABLE_READ : SETS_OTHER_LEVEL);
		}
		// H2 commits at many settings, and MySQL at those of an account
		if (this.syntax == SqlSyntax.OTHER || subject.equals("PASSWORD") || subject.equals("DEFAULT")) {
			mayCommit();
		}
		for (int i = 1; i < words.size(); i++) {
			int assignment = words.subList(i, Math.min(i + 3, words.size())).indexOf("=");
			if ((i == 1 || assignment > 0) && AUTO_COMMIT.matcher(words.get(i)).matches()) {
				add(CONTROLS, SETS_AUTO_COMMIT);
				if (!Set.of("0", "OFF", "FALSE").contains(word(words, i + Math.max(assignment, 0) + 1))) {
					mayCommit();
				}
			}
		}
		expressions(words);
	}

	private void explanation(List<String> words) {
		add(EVALUATES, INSPECTS);
		if (words.stream().anyMatch((word) -> word.endsWith("ANALYZE") || word.endsWith("ANALYSE"))) {
			explained(words);
		}
		else if (this.syntax == SqlSyntax.MYSQL && SqlExpressions.read(words, this.syntax).contains(CALLS_FUNCTION)) {
			add(CALLS_FUNCTION); // the optimizer evaluates constants
		}
	}

	private void explained(List<String> words) {
		int start = indexOfAny(words, EXPLAINABLE);
		statement((start > 0) ? words.subList(start, words.size()) : List.of());
	}

	private void definition(List<String> words) {
		int object = indexOfAny(words, OBJECTS);
		// Neither a temporary table nor a prepared statement ends MySQL's transaction
		if (this.syntax == SqlSyntax.MYSQL
				&& (word(words, object - 1).equals("TEMPORARY") || word(words, 1).equals("PREPARE"))) {
			add(EVALUATES);
		}
		else {
			commitsFirst(EVALUATES);
		}
		if (ROUTINES.contains(word(words, object))) {
			countBlocks(words);
		}
		else if (word(words, object).equals("TABLE")) {
			for (int i = object; i < words.size(); i++) {
				if (words.get(i).equals("SELECT") || (words.get(i).equals("AS")
						&& (word(words, i + 1).equals("WITH") || word(words, i + 2).equals("WITH")))) {
					expressions(words.subList(i, words.size()));
					return;
				}
			}
		}
	}

	private void countBlocks(List<String> words) {
		for (int i = 0; i < words.size(); i++) {
			String word = words.get(i);
			if (word.equals("BEGIN") || (word.equals("CASE") && !word(words, i - 1).equals("END"))) {
				this.blocks++;
			}
			else if (word.equals("END") && this.blocks > 0
					&& !Set.of("IF", "LOOP", "WHILE", "REPEAT", "FOR").contains(word(words, i + 1))) {
				this.blocks--;
			}
		}
	}

	private void add(SqlEffect... found) {
		Collections.addAll(this.effects, found);
	}

	private static int indexOfAny(List<String> words, Set<String> wanted) {
		for (int i = 0; i < words.size(); i++) {
			if (wanted.contains(words.get(i))) {
				return i;
			}
		}
		return -1;
	}

	/** Return a word, or an empty string if there is none at that position. */
	static String word(List<String> words, int index) {
		return (index >= 0 && index < words.size()) ? words.get(index) : "";
	}

}
