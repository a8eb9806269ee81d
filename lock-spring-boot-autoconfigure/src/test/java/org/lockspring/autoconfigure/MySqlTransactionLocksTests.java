package org.lockspring.autoconfigure;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mysql")
class MySqlTransactionLocksTests extends TransactionLocksContract {

	@Override
	DataSource freshDatabase() {
		return MySqlServer.freshDatabase();
	}

	@Override
	boolean continuesAfterDeadlock() {
		return true;
	}

}
