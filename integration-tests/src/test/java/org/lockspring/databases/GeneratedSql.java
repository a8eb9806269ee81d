package org.lockspring.databases;

import java.util.List;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.lockspring.sql.internal.SqlSyntax;

/**
 * Texts of SQL whose quotes and comments hide other statements. Some use the rules of
 * another server or setting, so that only the real one knows what they do.
 */
final class GeneratedSql {

	private static final String WRITE = "UPDATE account SET balance = balance + 1";

	/** A tilde stands for a literal. */
	private static final List<String> STANDARD = List.of(WRITE, WRITE + " WHERE ~ IS NOT NULL", "SELECT ~",
			"SELECT ~ , ~", "SELECT ~ FROM account", "SELECT ~ FROM account FOR UPDATE", "SELECT pay( ) , ~",
			"SELECT total ( )", "SELECT ~ , ( SELECT MAX( balance ) FROM account ) FROM other FOR UPDATE",
			"SELECT 1--1 , ~", "SELECT ~ FROM account WHERE pay ( ) > 0",
			"UPDATE other SET a = ( SELECT MAX( balance ) FROM account )", "UPDATE other SET a = total( )",
			"INSERT INTO other ( a ) SELECT balance FROM account WHERE id = 0",
			"WITH x AS ( SELECT ~ ) SELECT * FROM x", "( SELECT ~ FROM account )", "EXPLAIN " + WRITE,
			"EXPLAIN ANALYZE " + WRITE, "EXPLAIN SELECT * FROM ( SELECT pay( ) ) x", "SAVEPOINT a", "COMMIT",
			"ROLLBACK", "BEGIN", "START TRANSACTION", "END", "TRUNCATE TABLE other", "DROP TABLE IF EXISTS absent",
			"CREATE TEMPORARY TABLE IF NOT EXISTS scratch ( a INT )", "SELECT EXTRACT( YEAR FROM NOW( ) )", "");

	private static final List<String> MYSQL = List.of("SET @a = ~", "SET @a = pay( )", "DO pay( )", "CALL settle( )",
			"SELECT f.delete FROM ( SELECT balance AS `delete` FROM account ) f", "/*! " + WRITE + " */",
			"/*!99999 SHOW */ " + WRITE, "/*M! " + WRITE + " */", "IF 1 THEN " + WRITE + " ; END IF",
			"BEGIN NOT ATOMIC " + WRITE + " ; END", "ANALYZE " + WRITE, "ANALYZE TABLE other", "CHECK TABLE other",
			"CHECKSUM TABLE other", "SET autocommit = 1", "SET @a = 1 , @@autocommit = ON", "SET autocommit = 0",
			"LOCK TABLES other WRITE ; UNLOCK TABLES", "SHOW TABLES LIKE ~", "DESCRIBE account", "SHOW WARNINGS",
			"SHOW VARIABLES LIKE ~", "SELECT COUNT( * ) FROM information_schema.schemata", "FLUSH STATUS",
			"SET STATEMENT max_statement_time = 9 FOR " + WRITE, "PREPARE a FROM '" + WRITE + "' ; EXECUTE a",
			"PREPARE a FROM 'SELECT 1' ; DROP PREPARE a", "DROP TEMPORARY TABLE IF EXISTS scratch",
			"CREATE TEMPORARY TABLE IF NOT EXISTS copy AS SELECT pay( )",
			"CREATE PROCEDURE IF NOT EXISTS a( ) BEGIN IF 1 THEN SELECT CASE WHEN 1 THEN ~ END ; END IF ; COMMIT ; END");

	private static final List<String> POSTGRESQL = List.of("VALUES ( ~ )", "VALUES ( pay( ) )", "CALL settle( )",
			"SELECT * FROM \"pay\"( )", "SELECT DISTINCT ON ( 1 ) pay( )", "DO $$ BEGIN " + WRITE + "; END $$",
			"WITH x AS ( " + WRITE + " RETURNING id ) SELECT ~ FROM x", "EXPLAIN ( \"analyze\" , BUFFERS ) " + WRITE,
			"SET application_name = ~", "SHOW port", "LISTEN a", "LOCK other", "ANALYZE other", "ABORT",
			"COMMIT AND CHAIN", "SELECT 1 # 2 , ~", "SELECT 1 AS a$b$ , ~", "COMMENT ON TABLE other IS ~",
			"CREATE TEMP TABLE IF NOT EXISTS copy AS WITH x AS ( " + WRITE + " RETURNING id ) TABLE x",
			"CREATE OR REPLACE FUNCTION a( ) RETURNS TEXT BEGIN ATOMIC " + WRITE + " ; SELECT ~ ; END");

	private static final List<String> H2 = List.of("SET @a = ~", "CALL pay( )", "SET LOCK_MODE 3",
			"SELECT ~ FROM FINAL TABLE ( " + WRITE + " )", "SET AUTOCOMMIT TRUE", "ANALYZE", "CHECKPOINT");

	private static final List<String> HIDDEN = List.of("a", " ", "; " + WRITE + "; ", "; COMMIT; ", "; SELECT ", "''",
			"\\'", "\\\\", "\\", "\"", "\\\"", "`", "$$", "$q$", "--", "#", "/*", "*/", "\r");

	private static final Pattern PLACE = Pattern.compile("[ ~]");

	private final Random random;

	private final SqlSyntax syntax;

	private final List<String> statements;

	GeneratedSql(SqlSyntax syntax, long seed) {
		this.random = new Random(seed);
		this.syntax = syntax;
		this.statements = Stream.concat(STANDARD.stream(), switch (syntax) {
			case MYSQL -> MYSQL.stream();
			case POSTGRESQL -> POSTGRESQL.stream();
			case OTHER -> H2.stream();
		}).toList();
	}

	String next() {
		String text = IntStream.rangeClosed(0, this.random.nextInt(5) / 2)
			.mapToObj((i) -> " " + any(this.statements) + " ")
			.collect(Collectors.joining(";"));
		return PLACE.matcher(text)
			.replaceAll((place) -> Matcher.quoteReplacement(place.group().equals("~") ? literal() : blank()));
	}

	private String literal() {
		String quotes = any(switch (this.syntax) {
			case MYSQL -> List.of("'%s'", "'%s'", "\"%s\"", "_utf8mb4'%s'");
			case POSTGRESQL -> List.of("'%s'", "E'%s'", "$$%s$$", "$q$%s$q$");
			case OTHER -> List.of("'%s'", "$$%s$$");
		});
		return quotes.formatted(hidden());
	}

	private String blank() {
		return (this.random.nextInt(12) > 0) ? " "
				: any(List.of("\n", "\t", "/* %s */", " -- %s\n", " --%s\n", "/* /* %s */ */", switch (this.syntax) {
					case MYSQL -> "#%s\n";
					case POSTGRESQL -> " --%s\r";
					case OTHER -> " //%s\n";
				})).replace("%s", hidden());
	}

	private String hidden() {
		return IntStream.range(0, this.random.nextInt(4)).mapToObj((i) -> any(HIDDEN)).collect(Collectors.joining());
	}

	private String any(List<String> choices) {
		return choices.get(this.random.nextInt(choices.size()));
	}

}
