package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("postgresql")
class PostgresRequestLawsTests extends RequestLawsContract {

	PostgresRequestLawsTests() {
		super(Database.POSTGRESQL);
	}

}
