package org.lockspring.laws;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.lockspring.testing.InnoDbServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mysql")
class MySqlReactiveTransactionTests extends InnoDbReactiveTransactionContract {

	private static InnoDbServer server;

	@BeforeAll
	static void startServer() {
		server = MySqlServer.start("--innodb-rollback-on-timeout=ON");
	}

	@AfterAll
	static void stopServer() {
		server.close();
	}

	@Override
	ReactiveDatabase database() {
		return new ReactiveDatabase(server.freshDatabase());
	}

}
