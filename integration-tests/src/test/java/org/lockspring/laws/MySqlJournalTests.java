package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "redis", "mysql" })
class MySqlJournalTests extends JournalContract {

	MySqlJournalTests() {
		super(Database.MYSQL, 200);
	}

	@ParameterizedTest
	@ValueSource(strings = { "JDBC_TEMPLATE", "JPA", "DATA_JDBC", "MYBATIS", "JOOQ" })
	void callerWithASnapshotIsRefused(String access) {
		aShrunkProgramKeepsTheLaws(access + " EFFICIENCY OUTER: READ RIVAL [ WRITE ]",
				"refused: query on an old snapshot");
	}

}
