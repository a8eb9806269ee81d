package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "redis", "mariadb" })
class MariaDbJournalTests extends JournalContract {

	MariaDbJournalTests() {
		super(Database.MARIADB, 1000);
	}

}
