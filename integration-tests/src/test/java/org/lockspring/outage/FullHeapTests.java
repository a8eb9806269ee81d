package org.lockspring.outage;

import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.TestJvm;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("slow")
class FullHeapTests {

	@Test
	void loneJobIsRenewedAfterTheHeapWasFull() {
		try (TestJvm jvm = TestJvm.start(null, List.of("-XX:+UseG1GC", "-Xmx32m"), Job.class, List.of())) {
			jvm.awaitEnd();
			assertThat(jvm.output()).contains("Valid after its ttl: true");
		}
	}

	static final class Job {

		static volatile Object[] ballast;

		public static void main(String[] arguments) throws InterruptedException {
			LockTemplate locks = new LockTemplate(new MemoryLockBackend(), new LockSettings("shop"));
			LockLease lease = locks.acquireDetached(LockRequest.of("job").withTtl(Duration.ofSeconds(15)));
			// The first renewal is due meanwhile
			long end = System.nanoTime() + Duration.ofSeconds(7).toNanos();
			Thread.sleep(1000);
			int size = 1024;
			while (System.nanoTime() - end < 0) {
				try {
					Object[] next = new Object[size];
					next[0] = ballast;
					ballast = next;
				}
				catch (OutOfMemoryError ex) {
					size = 1;
				}
			}
			ballast = null;
			// A look at the lease could restart the timer
			Thread.sleep(9000);
			System.out.println("Valid after its ttl: " + lease.isValid());
		}

	}

}
