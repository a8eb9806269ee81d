package org.lockspring.jdbc;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.lockspring.LockMode;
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
	int statementsToAcquire(LockMode mode, boolean newRow) {
		return (newRow ? 2 : 1) + ((mode == LockMode.CORRECTNESS) ? 1 : 0);
	}

	@Override
	String setTimeZone() {
		return "SET time_zone = '-04:30'";
	}

}
