package org.lockspring.laws;

import org.lockspring.testing.UsesServer;

@UsesServer({ "h2", "redis" })
class H2ReceiverLawsTests extends ReceiverLawsContract {

	@Override
	Database database() {
		return Database.H2;
	}

}
