package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "redis", "mariadb" })
class MariaDbTakeoverTests extends TakeoverContract {

	MariaDbTakeoverTests() {
		super(Database.MARIADB, 2000);
	}

}
