package org.lockspring.jdbc;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mariadb")
class MariaDbOversizedTokenTests extends JdbcOversizedTokenContract {

	MariaDbOversizedTokenTests() {
		super(MariaDbServer.freshDatabase(), "mariadb");
	}

}
