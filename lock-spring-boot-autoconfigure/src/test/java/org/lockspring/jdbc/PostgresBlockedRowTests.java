package org.lockspring.jdbc;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("postgresql")
class PostgresBlockedRowTests extends BlockedRowContract {

	@Override
	DataSource freshDatabase() {
		return PostgresServer.freshDatabase();
	}

	@Override
	String platform() {
		return "postgresql";
	}

	@Override
	String lockTimeoutQuery() {
		return "SHOW lock_timeout";
	}

}
