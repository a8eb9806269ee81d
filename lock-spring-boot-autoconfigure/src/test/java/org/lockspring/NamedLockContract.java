package org.lockspring;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.NamedLocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assumptions.assumeThat;

/** The part of {@link LockBackendContract} for stores with named locks. */
abstract class NamedLockContract extends LockBackendSteps {

	@Test
	@Tag("slow")
	void onlyItsNameChangesANamedLock() {
		NamedLocks locks = named();
		locks.acquire("key", "alice", LONG);
		for (Runnable other : List.<Runnable>of(() -> locks.acquire("key", "bob", LONG),
				() -> locks.extend("key", "bob", LONG), () -> locks.release("key", "bob"))) {
			assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(other::run)
				.satisfies((ex) -> assertThat(ex.getHolder().name()).isEqualTo("alice"));
		}
		assertBusy(attempt(LockMode.EFFICIENCY, LONG));
		locks.acquire("key", "alice", LONG.multipliedBy(2));
		assertThat(remaining()).isGreaterThan(LONG);
		locks.extend("key", "alice", LONG.dividedBy(2));
		assertThat(remaining()).isLessThan(LONG);
		assertThat(locks.release("key", "alice")).isTrue();
		assertThat(locks.release("key", "alice")).isFalse();
		acquire(attempt(LockMode.EFFICIENCY, LONG));
	}

	@Test
	@Tag("slow")
	void expiredNamedLockIsNotExtended() {
		NamedLocks locks = named();
		locks.acquire("key", "alice", shortTtl());
		awaitExpiry(shortTtl());
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> locks.extend("key", "alice", LONG));
		locks.acquire("key", "bob", LONG);
	}

	@Test
	@Tag("slow")
	void namesThatCompeteHoldTheLockAlone() throws Exception {
		NamedLocks locks = named();
		AtomicInteger inside = new AtomicInteger();
		AtomicInteger granted = new AtomicInteger();
		together(threads(), (user) -> {
			String name = "user-" + user;
			for (int round = 0; round < rounds(); round++) {
				try {
					locks.acquire("key", name, LONG);
				}
				catch (LockNotAcquiredException ex) {
					continue;
				}
				granted.incrementAndGet();
				assertThat(inside.incrementAndGet()).as("holders").isOne();
				locks.extend("key", name, LONG);
				inside.decrementAndGet();
				assertThat(locks.release("key", name)).isTrue();
			}
		});
		assertThat(granted).hasPositiveValue();
		acquire(attempt(LockMode.EFFICIENCY, LONG));
	}

	private Duration remaining() {
		return backend().find(attempt(LockMode.EFFICIENCY, LONG).name()).remaining();
	}

	private NamedLocks named() {
		assumeThat(backend().supportsNamedLocks()).as("supports named locks").isTrue();
		return new NamedLocks(new LockBackends(backend(), null), new LockSettings(this.id), List.of());
	}

}
