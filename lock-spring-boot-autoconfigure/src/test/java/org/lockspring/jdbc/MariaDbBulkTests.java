package org.lockspring.jdbc;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("slow")
@UsesServer("mariadb")
class MariaDbBulkTests extends GroupStatementContract {

	@Override
	String platform() {
		return "mariadb";
	}

	@Override
	protected int requestsForTwenty() {
		return 1;
	}

	@Override
	boolean releasesTogether() {
		return false;
	}

}
