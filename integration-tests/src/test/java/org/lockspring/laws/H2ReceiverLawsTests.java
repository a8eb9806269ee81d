package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("extended")
@UsesServer({ "h2", "redis" })
class H2ReceiverLawsTests extends ReceiverLawsContract {

	@Override
	Database database() {
		return Database.H2;
	}

}
