package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "mariadb", "redis" })
class MariaDbEntityLawsTests extends EntityLawsContract {

	MariaDbEntityLawsTests() {
		super(Database.MARIADB);
	}

}
