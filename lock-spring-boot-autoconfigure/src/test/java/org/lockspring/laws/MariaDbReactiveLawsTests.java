package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "mariadb", "redis" })
class MariaDbReactiveLawsTests extends ReactiveLawsContract {

	@Override
	ReactiveDatabase database() {
		return new ReactiveDatabase(Database.MARIADB);
	}

}
