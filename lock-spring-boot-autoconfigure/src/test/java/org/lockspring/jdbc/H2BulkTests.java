package org.lockspring.jdbc;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("extended")
@UsesServer("h2")
class H2BulkTests extends JdbcBulkContract {

	@Override
	String platform() {
		return "h2";
	}

	@Override
	protected int requestsForTwenty() {
		return 20;
	}

}
