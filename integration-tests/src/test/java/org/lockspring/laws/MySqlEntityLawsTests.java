package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "mysql", "redis" })
class MySqlEntityLawsTests extends EntityLawsContract {

	MySqlEntityLawsTests() {
		super(Database.MYSQL);
	}

}
