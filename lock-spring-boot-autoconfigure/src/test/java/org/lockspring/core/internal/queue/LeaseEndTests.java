package org.lockspring.core.internal.queue;

import java.time.Duration;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockRequest;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.core.LockSettings;
import org.lockspring.memory.MemoryLockBackend;

import static org.assertj.core.api.Assertions.assertThat;

/** When a lease and its entry end, on a virtual clock. */
class LeaseEndTests {

	private final LockStateMachine line = new LockStateMachine("app:{k}", Lines.rules(Lines.LIMITS));

	private final TestCaller caller = new TestCaller(new LockSettings("app").complete(LockRequest.of("k")
		.withTtl(Duration.ofHours(1))
		.withMaxHold(Duration.ofDays(1))
		.withMinHold(Duration.ofMinutes(30))), Duration.ofMinutes(1).toNanos());

	@BeforeEach
	void acquire() {
		LockAttempt attempt = effect(Effect.Acquire.class, new Event.Enter(this.caller), 0).attempt();
		Acquisition granted = new MemoryLockBackend().acquire(attempt).toCompletableFuture().join();
		effect(Effect.Grant.class, new Event.Answered(attempt, granted, null, 0), 0);
	}

	@ParameterizedTest
	@EnumSource(names = { "EXPIRED", "TAKEN" })
	void renewalThatFindsTheEntryGoneEndsTheLeaseBeforeItsTtl(Ownership found) {
		long now = Duration.ofMinutes(20).toNanos();
		Effect.Renew renewal = effect(Effect.Renew.class, new Event.Tick(), now);
		assertThat(this.line.on(new Event.Renewed(renewal, now, found), now))
			.contains(new Effect.Lose(this.caller, found));
	}

	@Test
	void entryCoversTheRestOfMinHoldAndExpiresSoonAfter() {
		Effect.Renew kept = effect(Effect.Renew.class, new Event.Leave(this.caller, true),
				Duration.ofMinutes(5).toNanos());
		assertThat(kept.ttl()).isBetween(Duration.ofMinutes(25), Duration.ofMinutes(26));
	}

	/** The answer "expired" would report a loss to a holder that has lost nothing. */
	@Test
	void releaseAfterMinHoldDoesNotOvertakeTheRequestThatKeepsTheEntry() {
		long end = Duration.ofMinutes(30).toNanos();
		Effect.Renew kept = effect(Effect.Renew.class, new Event.Leave(this.caller, true), end - 1);
		assertThat(this.line.on(new Event.Tick(), end)).isEmpty();
		assertThat(this.line.on(new Event.Renewed(kept, end - 1, Ownership.HELD), end + 1)).singleElement()
			.isInstanceOf(Effect.Release.class);
	}

	@Test
	void confirmationThatMayHaveShortenedAKeptEntryIsFollowedByAnotherRequest() {
		Effect.Renew confirmation = effect(Effect.Confirm.class, new Event.Confirm(this.caller), 1).request();
		effect(Effect.Renew.class, new Event.Leave(this.caller, true), 2);
		assertThat(effect(Effect.Renew.class, new Event.Confirmed(confirmation, true), 3).ttl())
			.isBetween(Duration.ofMinutes(30), Duration.ofMinutes(31));
	}

	@Test
	void leaseDoesNotCountOnAnExtensionThatAnUnansweredConfirmationMayStillUndo() {
		Effect.Renew confirmation = effect(Effect.Confirm.class, new Event.Confirm(this.caller), 1).request();
		this.line.on(new Event.Confirmed(confirmation, false), 2);
		Effect.Renew extension = effect(Effect.Renew.class, new Event.Extend(this.caller, Duration.ofHours(9), null),
				3);
		this.line.on(new Event.Renewed(extension, 3, Ownership.HELD), 4);
		assertThat(Duration.ofNanos(this.line.remaining(this.caller, 4))).isPositive().isLessThan(Duration.ofHours(1));
	}

	@Test
	void entryIsNotDiscardedWhileItIsHeldOrKept() {
		Event discard = new Event.Discard(this.line.hold().entry());
		assertThat(this.line.on(discard, 1)).isEmpty();
		Effect.Renew kept = effect(Effect.Renew.class, new Event.Leave(this.caller, true), 2);
		assertThat(this.line.on(discard, 3)).isEmpty();
		effect(Effect.Release.class, new Event.Renewed(kept, 2, Ownership.HELD), Duration.ofMinutes(31).toNanos());
		effect(Effect.Discard.class, discard, Duration.ofMinutes(32).toNanos());
	}

	private <T extends Effect> T effect(Class<T> type, Event event, long now) {
		return this.line.on(event, now).stream().filter(type::isInstance).map(type::cast).findFirst().orElseThrow();
	}

	private record TestCaller(LockRequest request, long deadline) implements Caller {

	}

}
