package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "mysql", "redis" })
class MySqlReceiverLawsTests extends ReceiverLawsContract {

	@Override
	Database database() {
		return Database.MYSQL;
	}

}
