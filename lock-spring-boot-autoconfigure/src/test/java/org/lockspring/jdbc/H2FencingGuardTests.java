package org.lockspring.jdbc;

import java.util.Optional;
import java.util.UUID;

import javax.sql.DataSource;

import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("extended")
@UsesServer("h2")
class H2FencingGuardTests extends JdbcFencingGuardContract {

	@Override
	DataSource freshDatabase() {
		JdbcDataSource dataSource = new JdbcDataSource();
		dataSource.setUrl("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
		return dataSource;
	}

	@Override
	String platform() {
		return "h2";
	}

	@Override
	String shortLockTimeout() {
		return "SET LOCK_TIMEOUT 300";
	}

	@Override
	Optional<String> idleTransactionTimeout() {
		return Optional.empty();
	}

	@Override
	Optional<String> killsOfWaitingConnections() {
		return Optional.empty();
	}

	@Override
	boolean failsOnOldSnapshot() {
		return true;
	}

}
