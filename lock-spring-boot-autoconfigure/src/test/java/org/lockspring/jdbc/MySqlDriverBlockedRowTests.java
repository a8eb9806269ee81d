package org.lockspring.jdbc;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MariaDbServer;

/**
 * The statements for MySQL through its driver, on MariaDB.
 */
@Tag("slow")
class MySqlDriverBlockedRowTests extends MariaDbBlockedRowTests {

	@Override
	DataSource freshDatabase() {
		return MariaDbServer.mysqlDriverDataSource();
	}

	@Override
	String platform() {
		return "mysql";
	}

}
