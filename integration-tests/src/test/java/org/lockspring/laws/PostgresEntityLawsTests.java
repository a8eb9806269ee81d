package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "postgresql", "redis" })
class PostgresEntityLawsTests extends EntityLawsContract {

	PostgresEntityLawsTests() {
		super(Database.POSTGRESQL);
	}

}
