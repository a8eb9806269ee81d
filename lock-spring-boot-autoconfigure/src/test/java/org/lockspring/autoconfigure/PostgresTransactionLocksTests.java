package org.lockspring.autoconfigure;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;

@Tag("extended")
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
