package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "redis", "postgresql" })
class PostgresTakeoverTests extends TakeoverContract {

	PostgresTakeoverTests() {
		super(Database.POSTGRESQL, 0);
	}

}
