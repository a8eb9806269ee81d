package org.lockspring.laws;

import org.lockspring.testing.UsesServer;

@UsesServer({ "h2", "redis" })
class H2ReactiveLawsTests extends ReactiveLawsContract {

	@Override
	ReactiveDatabase database() {
		return new ReactiveDatabase(Database.H2);
	}

}
