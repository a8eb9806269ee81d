package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "redis", "mysql" })
class MySqlTakeoverTests extends TakeoverContract {

	MySqlTakeoverTests() {
		super(Database.MYSQL, 1000);
	}

}
