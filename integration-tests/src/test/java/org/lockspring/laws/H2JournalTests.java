package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("extended")
@UsesServer({ "redis", "h2" })
class H2JournalTests extends JournalContract {

	H2JournalTests() {
		super(Database.H2, 300);
	}

}
