package org.lockspring.manual;

import java.time.Duration;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.LockFaults;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Runs examples on locks in memory. {@code DocumentationTests} checks that the manual and
 * the Javadoc show the same code.
 */
@Tag("extended")
@DirtiesContext
@SpringBootTest(classes = ExampleApplication.class, webEnvironment = SpringBootTest.WebEnvironment.NONE,
		properties = { "lock.efficiency.backend=memory", "lock.correctness.backend=memory" })
abstract class ExampleFixture {

	@Autowired
	LockTemplate locks;

	@Autowired
	LockFaults faults;

	@AfterEach
	void resetLocks() {
		this.faults.reset();
	}

	/** Require that a call runs, but not while another instance holds the key. */
	void assertNeeds(String key, ThrowingCallable call) throws Throwable {
		this.faults.makeBusy(key);
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(call).withMessageContaining(key);
		this.faults.reset();
		call.call();
		awaitFree(key);
	}

	void awaitFree(String key) {
		await().pollDelay(Duration.ZERO).until(() -> !this.locks.isLocked(key));
	}

}
