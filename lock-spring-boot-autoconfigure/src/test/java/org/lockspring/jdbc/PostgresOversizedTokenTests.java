package org.lockspring.jdbc;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("postgresql")
class PostgresOversizedTokenTests extends JdbcOversizedTokenContract {

	PostgresOversizedTokenTests() {
		super(PostgresServer.freshDatabase(), "postgresql");
	}

}
