package org.lockspring.jdbc.internal.transaction;

import java.sql.SQLException;
import java.util.UUID;

import org.h2.tools.Server;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.datasource.DriverManagerDataSource;

@UsesServer("h2")
class H2WorkOnceTests extends WorkOnceContract {

	private Server server;

	@Override
	DriverManagerDataSource freshDatabase() {
		try {
			this.server = Server.createTcpServer("-tcpPort", "0", "-ifNotExists").start();
		}
		catch (SQLException ex) {
			throw new IllegalStateException(ex);
		}
		// H2 would give up after 2 s although the other transaction only stands still
		return new DriverManagerDataSource("jdbc:h2:tcp://127.0.0.1:%d/mem:%s;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=20000"
			.formatted(this.server.getPort(), UUID.randomUUID()), "sa", "");
	}

	@Test
	@Override
	@Tag("slow")
	void workOfAProcessThatIsKilledBeforeTheCommitIsDoneByTheNextCaller() throws Exception {
		super.workOfAProcessThatIsKilledBeforeTheCommitIsDoneByTheNextCaller();
	}

	@AfterAll
	void stopServer() {
		this.server.stop();
	}

}
