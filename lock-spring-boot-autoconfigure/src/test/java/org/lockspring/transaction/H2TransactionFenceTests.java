package org.lockspring.transaction;

import java.util.UUID;

import javax.sql.DataSource;

import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("extended")
@UsesServer("h2")
class H2TransactionFenceTests extends TransactionFenceContract {

	@Override
	DataSource freshDatabase() {
		JdbcDataSource dataSource = new JdbcDataSource();
		// H2 would give up after 2 s although the other transaction only stands still
		dataSource.setUrl("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=20000");
		return dataSource;
	}

	@Override
	String platform() {
		return "h2";
	}

}
