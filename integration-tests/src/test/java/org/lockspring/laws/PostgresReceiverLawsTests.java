package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "postgresql", "redis" })
class PostgresReceiverLawsTests extends ReceiverLawsContract {

	@Override
	Database database() {
		return Database.POSTGRESQL;
	}

}
