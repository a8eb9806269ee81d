package org.lockspring.jdbc;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mysql")
class MySqlLockBackendTests extends JdbcLockBackendContract {

	@Override
	DataSource freshDatabase() {
		return MySqlServer.freshDatabase();
	}

	@Override
	String platform() {
		return "mysql";
	}

	@Override
	int statementsToAcquire(boolean newRow) {
		return newRow ? 3 : 2;
	}

	@Override
	String setTimeZone() {
		return "SET time_zone = '-04:30'";
	}

}
