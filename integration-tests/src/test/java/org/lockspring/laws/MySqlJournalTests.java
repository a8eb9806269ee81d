package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "redis", "mysql" })
class MySqlJournalTests extends JournalContract {

	MySqlJournalTests() {
		super(Database.MYSQL, 200);
	}

}
