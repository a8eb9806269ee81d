package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mariadb")
class MariaDbRequestLawsTests extends RequestLawsContract {

	MariaDbRequestLawsTests() {
		super(Database.MARIADB);
	}

}
