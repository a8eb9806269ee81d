package org.lockspring.core;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.memory.MemoryLockBackend;

import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** A caller holds what it asked for, and nothing after a failure or a release. */
class LeaseOwnershipTests {

	private static final LockRequest REQUEST = LockRequest.of("k")
		.withTtl(Duration.ofHours(1))
		.withWaitTime(Duration.ZERO);

	private static final LockRequest FENCED = REQUEST.withMode(LockMode.CORRECTNESS);

	private static final LeaseParticipant REFUSING = new LeaseParticipant() {

		@Override
		public void acquired(LockLease lease) {
			Assert.state(!lease.key().equals("refused"), "refused");
		}

	};

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final LockTemplate locks = new LockTemplate(new LockBackends(this.store, this.store),
			new LockSettings("app"), List.of(REFUSING));

	@AfterEach
	void close() {
		this.locks.close();
	}

	@Test
	void anotherThreadCanExtendALeaseThatWasExtendedBefore() throws Exception {
		try (LockLease lease = this.locks.acquire(REQUEST)) {
			lease.extend(Duration.ofHours(2));
			CompletableFuture.runAsync(() -> lease.extend(Duration.ofHours(4))).get(1, TimeUnit.MINUTES);
			assertThat(lease.remaining()).isGreaterThan(Duration.ofHours(3));
		}
	}

	@Test
	void refusalOfOneLockReleasesTheWholeGroup() {
		failToAcquireAGroup();
		assertThat(this.locks.findHolder("k")).isEmpty();
	}

	@Test
	void failedGroupLeavesAReenteredLockToItsOuterHolder() {
		this.locks.execute(FENCED, (lease) -> {
			failToAcquireAGroup();
			assertThat(this.locks.findHolder("k")).isPresent();
			return null;
		});
		assertThat(this.locks.findHolder("k")).isEmpty();
	}

	@Test
	void keyThatIsRequestedInBothModesIsHeldForCorrectness() {
		assertThat(this.locks.executeAll(List.of(REQUEST, FENCED), LockLease::mode)).isEqualTo(LockMode.CORRECTNESS);
		assertThat(this.locks.executeAll(List.of(FENCED, REQUEST), LockLease::mode)).isEqualTo(LockMode.CORRECTNESS);
	}

	@Test
	void permitDoesNotPassForAnExclusiveLock() {
		LockRequest shared = REQUEST.withPermits(2);
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> this.locks.executeAll(List.of(shared, REQUEST), LockLease::key));
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> this.locks.execute(shared, (permit) -> this.locks.execute(REQUEST, LockLease::key)));
	}

	@Test
	void closedInnerLeaseIsInvalidWhileTheOuterOneIsHeld() {
		this.locks.execute(FENCED, (outer) -> {
			LockLease inner = this.locks.acquire(FENCED);
			inner.close();
			assertThat(inner.isValid()).isFalse();
			assertThat(outer.isValid()).isTrue();
			return null;
		});
	}

	@Test
	void releasedLeaseLeavesItsThread() {
		try (LockLease lease = this.locks.acquire(FENCED)) {
			lease.release();
			assertThat(CurrentLock.leases()).isEmpty();
		}
	}

	@Test
	void reentryThatLosesTheRaceWithTheReleaseFails() {
		HeldLease released = (HeldLease) this.locks.execute(FENCED, (lease) -> lease);
		assertThat(released.reenter()).isFalse();
		assertThat(released.reenter()).as("after a failed attempt").isFalse();
	}

	private void failToAcquireAGroup() {
		assertThatIllegalStateException()
			.isThrownBy(() -> this.locks.executeAll(List.of(FENCED, FENCED.withKey("refused")), LockLease::key))
			.withMessage("refused");
	}

}
