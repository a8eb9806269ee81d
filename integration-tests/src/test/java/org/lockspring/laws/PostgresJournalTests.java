package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "redis", "postgresql" })
class PostgresJournalTests extends JournalContract {

	PostgresJournalTests() {
		super(Database.POSTGRESQL, 1000);
	}

}
