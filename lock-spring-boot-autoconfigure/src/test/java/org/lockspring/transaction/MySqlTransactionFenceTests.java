package org.lockspring.transaction;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mysql")
class MySqlTransactionFenceTests extends TransactionFenceContract {

	@Override
	DataSource freshDatabase() {
		return MySqlServer.freshDatabase();
	}

	@Override
	String platform() {
		return "mysql";
	}

}
