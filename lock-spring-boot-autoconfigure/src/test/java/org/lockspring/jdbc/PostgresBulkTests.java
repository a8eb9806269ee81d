package org.lockspring.jdbc;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("postgresql")
class PostgresBulkTests extends GroupStatementContract {

	@Override
	String platform() {
		return "postgresql";
	}

	@Override
	protected int requestsForTwenty() {
		return 1;
	}

}
