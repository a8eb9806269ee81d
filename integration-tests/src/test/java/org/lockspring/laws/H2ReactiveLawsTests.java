package org.lockspring.laws;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("extended")
@UsesServer({ "h2", "redis" })
class H2ReactiveLawsTests extends ReactiveLawsContract {

	@Override
	ReactiveDatabase database() {
		return new ReactiveDatabase(Database.H2);
	}

}
