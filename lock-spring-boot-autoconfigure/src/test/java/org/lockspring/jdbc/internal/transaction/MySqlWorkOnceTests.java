package org.lockspring.jdbc.internal.transaction;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Tag("slow")
@UsesServer("mysql")
class MySqlWorkOnceTests extends WorkOnceContract {

	@Override
	DriverManagerDataSource freshDatabase() {
		return MySqlServer.freshDatabase();
	}

	@Test
	@Override
	@Tag("slow")
	@SuppressWarnings("JUnitMethodInvoked") // only enables the inherited method
	void workOfAProcessThatIsKilledBeforeTheCommitIsDoneByTheNextCaller() throws Exception {
		super.workOfAProcessThatIsKilledBeforeTheCommitIsDoneByTheNextCaller();
	}

}
