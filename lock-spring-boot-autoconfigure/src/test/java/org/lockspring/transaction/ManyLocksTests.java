package org.lockspring.transaction;

import java.lang.management.ManagementFactory;

import com.sun.management.ThreadMXBean;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockMode;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.ManyLocks.Shape;

/**
 * Ten times the locks in one transaction cost at most 15 times as much. The measure is
 * the memory that the thread allocates, which does not depend on the machine's load.
 */
@Tag("extended")
@UsesServer("h2")
class ManyLocksTests {

	private static final int FEW = ManyLocks.MAX_LOCKS / 10;

	@ParameterizedTest
	@CsvSource({ "JDBC, memory, EFFICIENCY", "JDBC, memory, CORRECTNESS" })
	void costIsLinear(Client.Manager manager, String backend, LockMode mode) {
		assertLinear(manager, backend, mode);
	}

	@Tag("slow")
	@ParameterizedTest
	@CsvSource({ "JPA, memory, EFFICIENCY", "JPA, memory, CORRECTNESS", "JDBC, transaction, CORRECTNESS",
			"JPA, transaction, CORRECTNESS" })
	void costIsLinearWithJpaAndTransactionLocks(Client.Manager manager, String backend, LockMode mode) {
		assertLinear(manager, backend, mode);
	}

	private static void assertLinear(Client.Manager manager, String backend, LockMode mode) {
		SoftAssertions softly = new SoftAssertions();
		try (ManyLocks application = new ManyLocks(manager, backend)) {
			for (Shape shape : Shape.values()) {
				if (application.supports(shape)) {
					// The first run also loads classes
					application.run(shape, mode, 3);
					double few = allocated(() -> application.run(shape, mode, FEW));
					double many = allocated(() -> application.run(shape, mode, 10 * FEW));
					softly.assertThat(many / few).as(shape.name()).isLessThanOrEqualTo(15);
				}
			}
		}
		softly.assertAll();
	}

	private static long allocated(Runnable work) {
		ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
		long before = threads.getCurrentThreadAllocatedBytes();
		work.run();
		return threads.getCurrentThreadAllocatedBytes() - before;
	}

}
