package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "redis", "postgresql" })
class PostgresJournalTests extends JournalContract {

	PostgresJournalTests() {
		super(Database.POSTGRESQL, 1000);
	}

	@ParameterizedTest
	@ValueSource(strings = { "JDBC_TEMPLATE", "DATA_JDBC", "MYBATIS", "JOOQ" })
	void callerWithASnapshotIsRefused(String access) {
		aShrunkProgramKeepsTheLaws(access + " EFFICIENCY OUTER REPEATABLE_READ: READ RIVAL [ WRITE ]",
				"refused: query on an old snapshot");
	}

}
