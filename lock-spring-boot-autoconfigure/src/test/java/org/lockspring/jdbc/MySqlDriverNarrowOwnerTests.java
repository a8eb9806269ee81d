package org.lockspring.jdbc;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mariadb")
class MySqlDriverNarrowOwnerTests extends NarrowOwnerContract {

	@Override
	DataSource freshDatabase() {
		return MariaDbServer.mysqlDriverDataSource();
	}

	@Override
	String platform() {
		return "mysql";
	}

}
