package org.lockspring.core;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.Test;
import org.lockspring.LockRequest;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.internal.ManagedLease;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;

/** A call that gives up its minHold, such as a failed submission. */
class WithdrawnUseTests {

	private final MemoryLockBackend store = new MemoryLockBackend();

	@Test
	void lockIsFreeForOtherInstancesWhenTheCallEnds() {
		LockBackend slow = mock(LockBackend.class, delegatesTo(this.store));
		doAnswer((call) -> this.store.acquire(call.getArgument(0))
			.thenApply((granted) -> new Acquisition.Granted(releasedLate(((Acquisition.Granted) granted).entry()))))
			.when(slow)
			.acquire(any());
		try (LockTemplate template = new LockTemplate(slow, new LockSettings("app"))) {
			template.execute(LockRequest.of("key").withTtl(LongTtl.VALUE).withMinHold(Duration.ofMinutes(1)),
					(lease) -> {
						((ManagedLease) lease).withdrawUse();
						return true;
					});
			assertThat(this.store.findAll("", 1)).isEmpty();
		}
	}

	private static LockEntry releasedLate(LockEntry entry) {
		LockEntry late = mock(LockEntry.class, delegatesTo(entry));
		doAnswer((call) -> CompletableFuture
			.supplyAsync(entry::release, CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS))
			.thenCompose((answer) -> answer)).when(late).release();
		return late;
	}

}
