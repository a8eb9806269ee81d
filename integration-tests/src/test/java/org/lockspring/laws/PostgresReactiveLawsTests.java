package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer({ "postgresql", "redis" })
class PostgresReactiveLawsTests extends ReactiveLawsContract {

	@Override
	ReactiveDatabase database() {
		return new ReactiveDatabase(Database.POSTGRESQL);
	}

}
