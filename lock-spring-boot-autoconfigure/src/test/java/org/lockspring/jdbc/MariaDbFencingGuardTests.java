package org.lockspring.jdbc;

import java.util.Optional;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mariadb")
class MariaDbFencingGuardTests extends JdbcFencingGuardContract {

	@Override
	DataSource freshDatabase() {
		return MariaDbServer.freshDatabase();
	}

	@Override
	String platform() {
		return "mariadb";
	}

	@Override
	String shortLockTimeout() {
		return "SET innodb_lock_wait_timeout = 1";
	}

	@Override
	Optional<String> idleTransactionTimeout() {
		return Optional.of("SET idle_transaction_timeout = 1");
	}

	@Override
	Optional<String> killsOfWaitingConnections() {
		return Optional.of("SELECT CONCAT('KILL ', id) FROM information_schema.processlist "
				+ "WHERE db = DATABASE() AND id <> CONNECTION_ID() AND info LIKE '%INTO lock_fence%'");
	}

	@Override
	boolean failsOnOldSnapshot() {
		return false;
	}

}
