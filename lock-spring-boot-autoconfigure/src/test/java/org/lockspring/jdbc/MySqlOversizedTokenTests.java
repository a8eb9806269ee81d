package org.lockspring.jdbc;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mysql")
class MySqlOversizedTokenTests extends JdbcOversizedTokenContract {

	MySqlOversizedTokenTests() {
		super(MySqlServer.freshDatabase(), "mysql");
	}

}
