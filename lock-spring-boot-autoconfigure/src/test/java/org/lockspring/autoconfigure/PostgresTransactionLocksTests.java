package org.lockspring.autoconfigure;

import javax.sql.DataSource;

import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;

@UsesServer("postgresql")
class PostgresTransactionLocksTests extends TransactionLocksContract {

	@Override
	DataSource freshDatabase() {
		return PostgresServer.freshDatabase();
	}

	@Override
	boolean continuesAfterDeadlock() {
		return false;
	}

}
