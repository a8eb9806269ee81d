package org.lockspring.jdbc;

import java.util.UUID;

import javax.sql.DataSource;

import org.h2.jdbcx.JdbcDataSource;
import org.lockspring.testing.UsesServer;

@UsesServer("h2")
class H2BlockedRowTests extends BlockedRowContract {

	@Override
	DataSource freshDatabase() {
		JdbcDataSource dataSource = new JdbcDataSource();
		// The default of 2 s would end a wait that the backend has not limited
		dataSource.setUrl("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=60000");
		return dataSource;
	}

	@Override
	String platform() {
		return "h2";
	}

	@Override
	String lockTimeoutQuery() {
		return "SELECT LOCK_TIMEOUT()";
	}

	@Override
	boolean limitsWaitForInsert() {
		return false;
	}

}
