package org.lockspring.jdbc;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mysql")
class MySqlBulkTests extends GroupStatementContract {

	@Override
	String platform() {
		return "mysql";
	}

	@Override
	protected int requestsForTwenty() {
		return 3;
	}

}
