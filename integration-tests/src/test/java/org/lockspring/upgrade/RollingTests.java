package org.lockspring.upgrade;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

/** The tests of a rolling upgrade are one class, so that they share their two JVMs. */
@Tag("slow")
@Tag("releases")
class RollingTests {

	@AfterAll
	static void endJvms() {
		Ledger.endJvms();
	}

	@Nested
	@UsesServer("postgresql")
	class Upgrade extends RollingUpgradeContract {

	}

	@Nested
	class Takeover extends RollingTakeoverContract {

	}

	@Nested
	class Cleanup extends RollingCleanupContract {

	}

}
