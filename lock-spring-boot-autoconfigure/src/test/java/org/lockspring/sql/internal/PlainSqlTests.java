package org.lockspring.sql.internal;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("extended")
class PlainSqlTests {

	@ParameterizedTest
	@ValueSource(strings = { "select 1", " (SELECT 1) UNION (SELECT 2)", "/* load\nUser */ update t set a = 1",
			"WITH a AS (SELECT 1) SELECT * FROM a", "insert into t values (1)", "DELETE FROM t",
			"REPLACE t SET a = 1" })
	void oneQueryOrDmlStatementIsPlain(String sql) {
		assertThat(PlainSql.isPlain(sql)).isTrue();
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "COMMIT", "select 1; commit", "/*! COMMIT */ -- select", "/*! DROP TABLE t */ select",
			"/*M! CREATE TABLE t */ select 1", "/* a */ CREATE TABLE t /* b */ select 1", "{call selector()}",
			"selector: BEGIN NOT ATOMIC END", "TRUNCATE t", "EXECUTE prepared", "SET autocommit = 1",
			"/* /* */ select */ COMMIT", "/*/*/ select */ */ COMMIT" })
	void anythingElseIsNot(String sql) {
		assertThat(PlainSql.isPlain(sql)).isFalse();
	}

}
