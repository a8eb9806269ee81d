package org.lockspring.sql.internal;

import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

/**
 * The exact kinds, which keep harmless statements cheap. {@code GeneratedSqlTests} asks
 * real servers whether the kinds are safe.
 */
@Tag("extended")
class SqlKindTests {

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '~',
			textBlock = """
					MYSQL      |                | ~~
					MYSQL      |                | ~#delete from item~
					MYSQL      | QUERIES        | /* FOR UPDATE */ (SELECT a FROM `item` WHERE b = 'for update; delete');
					MYSQL      | QUERIES        | WITH x (a) AS (SELECT REPLACE(a, 'b', 'c'), INSERT(a, 1, 2, 'd') FROM item) TABLE x
					MYSQL      | QUERIES        | SELECT f.delete, f . update, @update FROM f
					MYSQL      | QUERIES        | SELECT '\\'', a FROM item
					MYSQL      | QUERIES        | SELECT (SELECT a FROM other) FROM item FOR UPDATE
					MYSQL      | QUERIES        | SELECT a FROM other UNION SELECT a FROM item FOR UPDATE
					MYSQL      | QUERIES        | SET @a = (SELECT a FROM item)
					MYSQL      |                | SELECT a FROM item WHERE b IN (1, 2) FOR UPDATE SKIP LOCKED
					MYSQL      |                | SELECT a FROM item LOCK IN SHARE MODE
					MYSQL      |                | SELECT LAST_INSERT_ID(), FOUND_ROWS(), extract(year from now()) FROM DUAL
					MYSQL      | INSPECTS       | SELECT id FROM information_schema.processlist
					MYSQL      |                | SELECT owner FROM lock_fence WHERE 1 = 0
					MYSQL      |                | ROLLBACK WORK TO SAVEPOINT a
					MYSQL      |                | CREATE TEMPORARY TABLE a (b INT)
					MYSQL      |                | SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED
					MYSQL      |                | SET @old = @@autocommit
					MYSQL      | INSPECTS       | EXPLAIN UPDATE item SET a = 1
					MYSQL      | INSPECTS       | DESCRIBE item
					MYSQL      |                | SHOW WARNINGS
					MYSQL      |                | USE other
					MYSQL      | WRITES         | insert into shop.item (a) select b from other on duplicate key update a = values(a)
					MYSQL      | WRITES         | UPDATE item SET a = 'it\\'s late; start now';
					MYSQL      | WRITES         | SET STATEMENT max_statement_time = 1 FOR UPDATE item SET a = 1
					MYSQL      | WRITES         | ANALYZE FORMAT = JSON DELETE FROM item
					MYSQL      | WRITES SEVERAL | SET @a = 1--1; DELETE FROM item
					MYSQL      | CALLS_FUNCTION | SELECT balance(1)
					MYSQL      | CALLS_FUNCTION | SET @a = shop.count (1)
					MYSQL      | RUNS_PROGRAM MAY_COMMIT | {? = call pay(?)}
					MYSQL      | RUNS_PROGRAM MAY_COMMIT | INSTALL PLUGIN a SONAME 'b'
					MYSQL      | WRITES MAY_COMMIT ENDS  | TRUNCATE item
					MYSQL      | MAY_COMMIT ENDS         | LOCK TABLES item WRITE
					MYSQL      | MAY_COMMIT ENDS         | CREATE PROCEDURE a() BEGIN IF b THEN DELETE FROM item; END IF; COMMIT; END
					MYSQL      | MAY_COMMIT ENDS BEGINS CONTROLS | start transaction
					MYSQL      | CONTROLS SETS_AUTO_COMMIT       | SET @a = 1, @@session.autocommit = 0
					MYSQL      | MAY_COMMIT CONTROLS SETS_AUTO_COMMIT | SET autocommit := 1
					MYSQL      | SETS_OTHER_LEVEL        | SET TRANSACTION ISOLATION LEVEL READ COMMITTED
					POSTGRESQL |                | SELECT a FROM item FOR NO KEY UPDATE
					POSTGRESQL |                | SELECT $q$; DELETE FROM item $$ $q$, E'\\\\' /* /* */ ; DELETE */
					POSTGRESQL |                | VALUES (1)
					POSTGRESQL |                | VACUUM (ANALYZE) item
					POSTGRESQL |                | CREATE INDEX CONCURRENTLY ON item (a)
					POSTGRESQL |                | GRANT UPDATE ON item TO PUBLIC
					POSTGRESQL |                | LISTEN a
					POSTGRESQL |                | FETCH ALL FROM a
					POSTGRESQL |                | CREATE FUNCTION a() RETURNS INT BEGIN ATOMIC DELETE FROM item; SELECT 1; END
					POSTGRESQL | WRITES         | UPDATE item SET a = a + 1 WHERE a IS DISTINCT FROM b
					POSTGRESQL | INSPECTS WRITES | EXPLAIN (ANALYZE, BUFFERS) DELETE FROM item
					POSTGRESQL | QUERIES WRITES | INSERT INTO item SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM item)
					POSTGRESQL | QUERIES WRITES | WITH gone AS (DELETE FROM item RETURNING id) SELECT id FROM gone
					POSTGRESQL | RUNS_PROGRAM   | DO $$ BEGIN UPDATE item SET a = 1; COMMIT; END $$
					POSTGRESQL | BEGINS CONTROLS          | BEGIN;
					POSTGRESQL | MAY_COMMIT ENDS CONTROLS | end
					POSTGRESQL | ENDS BEGINS CONTROLS     | ROLLBACK AND CHAIN
					OTHER      | QUERIES WRITES | SELECT id FROM FINAL TABLE (INSERT INTO item VALUES (1))
					OTHER      | MAY_COMMIT     | DROP TABLE item
					OTHER      | RUNS_PROGRAM MAY_COMMIT | /* /* */ UPDATE item SET a = 1
					""")
	void kindFollowsFromTheText(SqlSyntax syntax, String effects, String sql) {
		SqlKind kind = SqlKind.of(sql, syntax);
		assertThat(Stream.of(SqlEffect.values())
			.filter((effect) -> effect != SqlEffect.EVALUATES && effect != SqlEffect.CONFIGURES && kind.has(effect))
			.map(SqlEffect::name)
			.collect(joining(" "))).isEqualTo((effects != null) ? effects : "");
	}

}
