package org.lockspring.jdbc;

import org.lockspring.testing.UsesServer;

@UsesServer("h2")
class H2OversizedTokenTests extends JdbcOversizedTokenContract {

	H2OversizedTokenTests() {
		super(h2(), "h2");
	}

}
