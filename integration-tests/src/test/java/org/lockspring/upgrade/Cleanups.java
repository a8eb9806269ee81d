package org.lockspring.upgrade;

import java.util.Map;

import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.sql.internal.Housekeeping;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Runs the hourly cleanups of a {@link LedgerProgram} on demand. */
@RestController
class Cleanups {

	private final Map<String, ObjectProvider<?>> owners;

	Cleanups(ObjectProvider<JdbcFencingGuard> guard, ObjectProvider<JdbcLockBackend> backend) {
		this.owners = Map.of("lock_fence", guard, "lock_entry", backend);
	}

	@GetMapping("/cleanup")
	public void clean(String table) {
		Housekeeping cleanup = (Housekeeping) ReflectionTestUtils.getField(this.owners.get(table).getObject(),
				"housekeeping");
		// Ends the schedule, whose random pass would disturb the test
		cleanup.close();
		cleanup.clean();
	}

}
