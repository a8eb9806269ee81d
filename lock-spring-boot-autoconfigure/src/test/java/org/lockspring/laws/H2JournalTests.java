package org.lockspring.laws;

import org.lockspring.testing.UsesServer;

@UsesServer({ "redis", "h2" })
class H2JournalTests extends JournalContract {

	H2JournalTests() {
		super(Database.H2, 300);
	}

}
