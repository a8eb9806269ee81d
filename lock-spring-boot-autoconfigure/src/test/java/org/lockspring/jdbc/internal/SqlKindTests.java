package org.lockspring.jdbc.internal;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("extended")
class SqlKindTests {

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
			QUERY    | select a from item
			QUERY    | /* FOR UPDATE */ (SELECT a FROM `item` WHERE b = 'for update; delete');
			QUERY    | WITH x AS (SELECT REPLACE(a, 'b', 'c'), INSERT(a, 1, 2, 'd') FROM item) SELECT * FROM x
			LOOKUP   | SELECT a FROM item FOR UPDATE SKIP LOCKED
			LOOKUP   | SELECT a FROM item FOR NO KEY UPDATE
			LOOKUP   | SELECT a FROM item LOCK IN SHARE MODE
			LOOKUP   | SELECT LAST_INSERT_ID()
			LOOKUP   | SELECT 1 FROM DUAL
			LOOKUP   | SELECT id FROM information_schema.processlist
			LOOKUP   | SELECT owner FROM lock_fence WHERE 1 = 0
			NEUTRAL  | ROLLBACK WORK TO SAVEPOINT a
			NEUTRAL  | CREATE TEMPORARY TABLE a (b INT)
			NEUTRAL  | SET NAMES utf8
			NEUTRAL  | ~~
			WRITE    | insert into item select * from other
			WRITE    | UPDATE item SET a = ';commit';
			WRITE    | SET STATEMENT max_statement_time = 1 FOR UPDATE item SET a = 1
			WRITE    | SET @a = 1; DELETE FROM item
			WRITE    | WITH gone AS (DELETE FROM item RETURNING id) SELECT id FROM gone
			WRITE    | WITH x AS (SELECT a FROM other FOR UPDATE) UPDATE item SET a = 1
			WRITE    | SELECT id FROM FINAL TABLE (INSERT INTO item VALUES (1))
			PROGRAM  | {? = call pay(?)}
			PROGRAM  | DO $$ BEGIN UPDATE item SET a = 1; COMMIT; END $$
			PROGRAM  | SELECT a FROM item; UPDATE item SET a = 1
			SCRIPT   | BEGIN; SELECT a FROM item; UPDATE item SET a = 1; COMMIT
			DDL      | CREATE PROCEDURE a() BEGIN SELECT 1; UPDATE item SET a = 1; END
			BEGIN    | start transaction
			BEGIN    | BEGIN;
			COMMIT   | commit work
			ROLLBACK | ROLLBACK
			MODE     | SET @@autocommit = 0
			MODE     | SET TRANSACTION ISOLATION LEVEL READ COMMITTED
			""")
	void kindFollowsFromTheText(SqlKind kind, String sql) {
		assertThat(SqlKind.of(sql, true)).isEqualTo(kind);
	}

}
