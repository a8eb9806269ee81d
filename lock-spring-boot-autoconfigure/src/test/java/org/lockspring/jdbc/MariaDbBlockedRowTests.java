package org.lockspring.jdbc;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mariadb")
class MariaDbBlockedRowTests extends BlockedRowContract {

	@Override
	DataSource freshDatabase() {
		return MariaDbServer.freshDatabase();
	}

	@Override
	String platform() {
		return "mariadb";
	}

	@Override
	String lockTimeoutQuery() {
		return "SELECT CONCAT(@@innodb_lock_wait_timeout, ' ', @@lock_wait_timeout, ' ', @@max_statement_time)";
	}

}
