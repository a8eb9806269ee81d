package org.lockspring.jdbc;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mysql")
class MySqlBlockedRowTests extends BlockedRowContract {

	@Override
	DataSource freshDatabase() {
		return MySqlServer.freshDatabase();
	}

	@Override
	String platform() {
		return "mysql";
	}

	@Override
	String lockTimeoutQuery() {
		return "SELECT CONCAT(@@innodb_lock_wait_timeout, ' ', @@lock_wait_timeout, ' ', @@max_execution_time)";
	}

}
