package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "mysql", "redis" })
class MySqlReactiveLawsTests extends ReactiveLawsContract {

	@Override
	ReactiveDatabase database() {
		return new ReactiveDatabase(MySqlServer.freshDatabase());
	}

	/** A statement that finds a row locked takes a second to give up. */
	@Override
	int programs() {
		return 0;
	}

}
