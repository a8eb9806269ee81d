package org.lockspring.memory;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.NamedLocks;

import static org.assertj.core.api.Assertions.assertThat;

class AbandonedEntryTests {

	@Test
	void expiredNamedLocksDoNotFillTheMemory() {
		AtomicLong clock = new AtomicLong();
		MemoryLockBackend store = new MemoryLockBackend(clock::get);
		NamedLocks locks = new NamedLocks(new LockBackends(store, null), new LockSettings("app"), List.of());
		locks.acquire("kept", "bob", Duration.ofDays(1));
		for (int i = 0; i < 1000; i++) {
			locks.acquire("draft:" + i, "alice", Duration.ofSeconds(1));
			clock.addAndGet(Duration.ofSeconds(1).toNanos());
		}
		assertThat(store).extracting("entries", InstanceOfAssertFactories.MAP)
			.hasSizeLessThan(50)
			.containsKey("app:{kept}");
	}

}
