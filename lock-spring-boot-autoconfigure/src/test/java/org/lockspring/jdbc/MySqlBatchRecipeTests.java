package org.lockspring.jdbc;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Tag("slow")
@UsesServer("mysql")
class MySqlBatchRecipeTests extends BatchRecipeContract {

	@Override
	DriverManagerDataSource freshDatabase() {
		return MySqlServer.freshDatabase();
	}

	@Override
	String platform() {
		return "mysql";
	}

}
