package org.lockspring.upgrade;

import java.util.Map;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Runs the hourly cleanups of a {@link LedgerProgram} on demand. No API starts them, and
 * the internal types differ between the libraries, so this class uses reflection.
 */
@RestController
class Cleanups {

	private static final Map<String, String> OWNERS = Map.of("lock_fence", "distributedLockJdbcFencingGuard",
			"lock_entry", "distributedLockJdbcBackend");

	private final BeanFactory beans;

	Cleanups(BeanFactory beans) {
		this.beans = beans;
	}

	@GetMapping("/cleanup")
	public String clean(String table) {
		Object cleanup = ReflectionTestUtils.getField(this.beans.getBean(OWNERS.get(table)), "housekeeping");
		// Ends the schedule, whose random pass would disturb the test
		ReflectionTestUtils.invokeMethod(cleanup, "close");
		ReflectionTestUtils.invokeMethod(cleanup, "clean");
		return "cleaned";
	}

}
