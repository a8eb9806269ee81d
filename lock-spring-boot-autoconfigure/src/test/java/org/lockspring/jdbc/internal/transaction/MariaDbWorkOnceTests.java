package org.lockspring.jdbc.internal.transaction;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Tag("slow")
@UsesServer("mariadb")
class MariaDbWorkOnceTests extends WorkOnceContract {

	@Override
	DriverManagerDataSource freshDatabase() {
		return (DriverManagerDataSource) MariaDbServer.freshDatabase();
	}

	@Test
	@Override
	@Tag("slow")
	void workOfAProcessThatIsKilledBeforeTheCommitIsDoneByTheNextCaller() throws Exception {
		super.workOfAProcessThatIsKilledBeforeTheCommitIsDoneByTheNextCaller();
	}

}
