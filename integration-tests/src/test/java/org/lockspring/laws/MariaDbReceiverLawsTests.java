package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "mariadb", "redis" })
class MariaDbReceiverLawsTests extends ReceiverLawsContract {

	@Override
	Database database() {
		return Database.MARIADB;
	}

}
