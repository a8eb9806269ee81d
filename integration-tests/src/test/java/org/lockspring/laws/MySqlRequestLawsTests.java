package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mysql")
class MySqlRequestLawsTests extends RequestLawsContract {

	MySqlRequestLawsTests() {
		super(Database.MYSQL);
	}

}
