package org.lockspring;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.core.HandOverLimits;
import org.lockspring.core.HeldLocks;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.OnLoss;
import org.lockspring.core.OnUnavailable;
import org.lockspring.fencing.FencingToken;
import org.lockspring.testing.Entries;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.assertj.core.api.Assumptions.assumeThatCode;
import static org.awaitility.Awaitility.await;

/**
 * What every {@link LockBackend} has to do, on whatever store. To test a backend, extend
 * this class; each test uses lock names of its own, so the store need not be empty.
 * <p>
 * Not part of it, since only the store's own tests can produce it: what happens when the
 * store is slow, refuses, or is away.
 */
public abstract class LockBackendContract extends SharedLockContract {

	@ParameterizedTest
	@EnumSource
	void noUpdateIsLostUnderTheLock(LockMode mode) throws Exception {
		assumeSupported(mode);
		SharedCounter counter = new SharedCounter();
		LockBackend backend = backend();
		LockRequest request = LockRequest.of(this.id).withMode(mode).withTtl(LONG).withWaitTime(Duration.ofMinutes(2));
		counter.raise(() -> new LockTemplate(backend, new LockSettings("contract")), request, threads(), rounds());
		assertThat(counter.overlaps()).as("threads inside at once").isZero();
		assertThat(counter.value()).isEqualTo(threads() * rounds());
	}

	@ParameterizedTest
	@EnumSource
	void secondOwnerIsBusyAndToldWhenToRetry(LockMode mode) {
		acquire(attempt(mode, LONG));
		Acquisition second = Entries.acquire(backend(), attempt(mode, shortTtl()));
		assertThat(second).isInstanceOfSatisfying(Acquisition.Busy.class, (busy) -> {
			if (busy.retryAfter() != null) {
				// The holder's time, not that of the one who asks
				assertThat(busy.retryAfter()).isBetween(LONG.minusMinutes(1), LONG.plus(expiryMargin()));
			}
		});
	}

	@ParameterizedTest
	@EnumSource
	void everybodySeesWhoHoldsTheLock(LockMode mode) {
		assumeSupported(mode);
		LockSettings settings = new LockSettings(this.id);
		LockSettings orders = new LockSettings(this.id, LONG, Duration.ZERO, LONG, OnLoss.FLAG, HandOverLimits.DEFAULT,
				OnUnavailable.FAIL, "orders@host-3 (pid 17)");
		LockRequest request = LockRequest.of("order:{1}").withMode(mode);
		try (LockTemplate holder = new LockTemplate(backend(), orders);
				LockTemplate other = new LockTemplate(backend(), settings)) {
			assertThat(other.findHolder(request.key())).isEmpty();
			LockLease held = holder.acquire(request);
			assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> other.acquire(request))
				.withMessageMatching(
						".* held by orders@host-3 \\(pid 17\\) for \\d+ s(, ends in \\d+ min unless renewed)?.*")
				.satisfies((ex) -> assertIsHolder(ex.getHolder()));
			assertThat(other.findHolder(request.key())).hasValueSatisfying(this::assertIsHolder);
			HeldLocks locks = new HeldLocks(new LockBackends(backend(), null), settings);
			assertThat(locks.list(10)).singleElement().satisfies((lock) -> {
				assertThat(lock.key()).isEqualTo(request.key());
				assertThat(lock.name()).isEqualTo(held.name());
				assertIsHolder(lock.holder());
				if (held.fencingToken() != null && lock.token() != null) {
					assertThat(lock.token()).isEqualTo(held.fencingToken().value());
				}
			});
			held.close();
			await().until(() -> other.findHolder(request.key()).isEmpty());
		}
	}

	private void assertIsHolder(LockHolder holder) {
		assertThat(holder.instance()).isEqualTo("orders@host-3 (pid 17)");
		assertThat(holder.since()).isBetween(Instant.now().minusSeconds(60), Instant.now());
		if (holder.remaining() != null) {
			assertThat(holder.remaining()).isBetween(LONG.minusMinutes(1), LONG.plus(expiryMargin()));
		}
	}

	@Test
	void entryOfAnotherProcessIsDeletedOnlyForItsOwner() {
		LockEntry held = acquire(attempt(LockMode.EFFICIENCY, LONG));
		StoredLock lock = Objects.requireNonNull(backend().find(attempt(LockMode.EFFICIENCY, LONG).name()));
		StoredLock other = new StoredLock(lock.name(), lock.owner() + "x", lock.token(), lock.remaining());
		assumeThatCode(() -> backend().delete(other)).as("support").doesNotThrowAnyException();
		assertThat(backend().delete(other).toCompletableFuture().join()).isFalse();
		assertThat(Entries.renew(held, LONG)).isEqualTo(Ownership.HELD);
		assertThat(backend().delete(lock).toCompletableFuture().join()).isTrue();
		assertThat(Entries.renew(held, LONG)).isNotEqualTo(Ownership.HELD);
		assertThat(backend().delete(lock).toCompletableFuture().join()).isFalse();
	}

	@Test
	void locksOfOneNamespaceAreListed() {
		String namespace = this.id + "[*?]:{";
		LockEntry released = acquire(attempt(namespace + "released}", LockMode.EFFICIENCY, LONG));
		letEnd(acquire(attempt(namespace + "ended}", LockMode.EFFICIENCY, shortTtl())));
		for (String key : List.of("a", "b", "żółw / ~ 🔒")) {
			acquire(attempt(namespace + key + "}", LockMode.EFFICIENCY, LONG));
		}
		acquire(attempt(this.id + "*?:{other}", LockMode.EFFICIENCY, LONG));
		release(released);
		awaitExpiry(shortTtl());
		await().untilAsserted(() -> assertThat(backend().findAll(namespace, 10)).extracting(StoredLock::name)
			.containsExactlyInAnyOrder(namespace + "a}", namespace + "b}", namespace + "żółw / ~ 🔒}"));
		assertThat(backend().findAll(namespace, 2)).hasSize(2);
		assertThat(backend().find(namespace + "released}")).isNull();
	}

	@Test
	@Tag("slow")
	@Tag("alone")
	void busyInstancesDoNotStarveAnother() throws Exception {
		assertThirdInstanceGetsIn(false);
	}

	@Test
	void waiterGivesUpWhenItsWaitTimeIsOver() {
		LockSettings settings = new LockSettings("contract");
		LockRequest request = LockRequest.of(this.id).withTtl(LONG);
		Duration waitTime = Duration.ofMillis(700);
		try (LockTemplate holder = new LockTemplate(backend(), settings);
				LockTemplate waiter = new LockTemplate(backend(), settings);
				LockLease held = holder.acquire(request)) {
			long start = System.nanoTime();
			assertThat(waiter.tryAcquire(request.withWaitTime(waitTime))).isEmpty();
			assertThat(Duration.ofNanos(System.nanoTime() - start)).isBetween(waitTime, waitTime.plusSeconds(10));
			assertThat(held.isValid()).isTrue();
		}
	}

	@ParameterizedTest
	@EnumSource
	void efficiencyAndCorrectnessOfOneNameExcludeEachOther(LockMode mode) {
		assumeSupported(LockMode.CORRECTNESS);
		LockMode other = (mode == LockMode.EFFICIENCY) ? LockMode.CORRECTNESS : LockMode.EFFICIENCY;
		LockEntry lease = acquire(attempt(mode, LONG));
		assertBusy(attempt(other, LONG));
		assertThat(release(lease)).isEqualTo(Ownership.HELD);
		acquire(attempt(other, LONG));
		assertBusy(attempt(mode, LONG));
	}

	@ParameterizedTest
	@EnumSource
	void differentNamesDoNotExcludeEachOther(LockMode mode) {
		acquire(attempt(mode, LONG));
		acquire(attempt(this.id + ":{other}", mode, LONG));
		acquire(attempt(this.id + ":{Key}", mode, LONG));
		acquire(attempt(this.id + ":{key }", mode, LONG));
	}

	@ParameterizedTest
	@EnumSource
	void repeatedRequestIsGrantedAgainWithTheSameToken(LockMode mode) {
		LockAttempt attempt = attempt(mode, LONG);
		LockEntry first = acquire(attempt);
		LockEntry second = acquire(attempt);
		assertThat(second.fencingToken()).isEqualTo(first.fencingToken());
		assertBusy(attempt(mode, LONG));
		assertThat(release(second)).isEqualTo(Ownership.HELD);
		assertThat(release(first)).isNotEqualTo(Ownership.HELD);
	}

	@Test
	void efficiencyHasNoToken() {
		assertThat(acquire(attempt(LockMode.EFFICIENCY, LONG)).fencingToken()).isNull();
	}

	@Test
	void tokensRiseWithEveryAcquisition() {
		FencingToken last = null;
		for (int i = 0; i < 8 * rounds(); i++) {
			LockEntry lease = acquire(attempt(LockMode.CORRECTNESS, LONG));
			last = requireNewer(lease, last);
			assertThat(release(lease)).isEqualTo(Ownership.HELD);
		}
	}

	@Test
	void tokensRiseWhenEntriesExpire() {
		FencingToken last = null;
		for (int i = 0; i < 4; i++) {
			LockEntry lease = acquireWhenFree(attempt(LockMode.CORRECTNESS, shortTtl()));
			last = requireNewer(lease, last);
			letEnd(lease);
		}
	}

	@Test
	void noTokenOfAnEntryIsIssuedAgain() {
		int asked = backend().supportsTokenBatches() ? 50 : 1;
		long last = 0;
		for (int i = 0; i < 4; i++) {
			LockAttempt one = attempt(LockMode.CORRECTNESS, LONG);
			LockAttempt attempt = new LockAttempt(one.name(), one.owner(), one.mode(), LONG, one.description(), false,
					asked);
			LockEntry entry = acquire(attempt);
			assertThat(entry.tokens()).isBetween(1, asked);
			assertThat(entry.fencingToken().value()).isGreaterThan(last);
			assertThat(acquire(attempt).fencingToken()).isEqualTo(entry.fencingToken());
			assertStillHeld(entry);
			assertThat(release(entry)).isEqualTo(Ownership.HELD);
			last = entry.fencingToken().value() + entry.tokens() - 1;
			if (i == 0 && asked > 1) {
				// A store's clock would hide a counter that stays behind
				last += Duration.ofDays(1).toNanos() / 1000;
				last = tryToRaise(one.name(), last) ? last : 0;
			}
		}
	}

	private boolean tryToRaise(String name, long token) {
		try {
			backend().raiseToken(name, token).toCompletableFuture().join();
			return true;
		}
		catch (UnsupportedOperationException ex) {
			return false;
		}
	}

	@Test
	void tokensCanBeRaisedButNotLowered() {
		LockEntry first = acquire(attempt(LockMode.CORRECTNESS, LONG));
		release(first);
		long raised = first.fencingToken().value() + Duration.ofDays(1).toNanos() / 1000;
		raiseToken(raised);
		raiseToken(1);
		assertThat(acquire(attempt(LockMode.CORRECTNESS, LONG)).fencingToken().value()).isGreaterThan(raised);
	}

	private void raiseToken(long token) {
		assumeThat(tryToRaise(attempt(LockMode.CORRECTNESS, LONG).name(), token)).as("tokens can be raised").isTrue();
	}

	@Test
	void renewalKeepsTheToken() {
		LockEntry lease = acquire(attempt(LockMode.CORRECTNESS, LONG));
		FencingToken token = lease.fencingToken();
		assertThat(Entries.renew(lease, LONG)).isEqualTo(Ownership.HELD);
		assertThat(lease.fencingToken()).isEqualTo(token);
	}

	@ParameterizedTest
	@EnumSource
	void releaseFreesTheLockOnce(LockMode mode) {
		LockEntry lease = acquire(attempt(mode, LONG));
		assertThat(release(lease)).isEqualTo(Ownership.HELD);
		assertThat(release(lease)).isEqualTo(Ownership.EXPIRED);
		LockEntry next = acquire(attempt(mode, LONG));
		assertThat(release(lease)).isEqualTo(Ownership.TAKEN);
		assertThat(Entries.renew(lease, LONG)).isEqualTo(Ownership.TAKEN);
		assertStillHeld(next);
	}

	@ParameterizedTest
	@EnumSource
	void entryOfACrashedHolderVanishesNotBeforeTheLeaseIsOver(LockMode mode) {
		LockAttempt attempt = attempt(mode, shortTtl());
		long start = System.nanoTime();
		assumeThat(hasTtl(acquire(attempt))).as("entries have a ttl").isTrue();
		acquireWhenFree(attempt(mode, LONG));
		assertShortTtlHasElapsed(start);
	}

	@ParameterizedTest
	@EnumSource
	void leaseThatIsNotRenewedEndsBeforeTheNextHolderGetsTheLock(LockMode mode) {
		try (LockTemplate template = template();
				LockLease lease = template.acquireDetached(request(mode, shortTtl()))) {
			assertEndsBeforeTheNextHolderGetsTheLock(lease);
		}
	}

	@ParameterizedTest
	@EnumSource
	void shortenedLeaseEndsBeforeTheNextHolderGetsTheLock(LockMode mode) {
		try (LockTemplate template = template(); LockLease lease = template.acquireDetached(request(mode, LONG))) {
			long start = System.nanoTime();
			try {
				lease.extend(shortTtl());
			}
			catch (LockLostException ex) {
				// Only if the machine stood still for longer than the ttl
				assertShortTtlHasElapsed(start);
			}
			assertEndsBeforeTheNextHolderGetsTheLock(lease);
		}
	}

	private void assertEndsBeforeTheNextHolderGetsTheLock(LockLease lease) {
		long now = System.nanoTime();
		Duration remaining = lease.remaining();
		assertThat(remaining).isLessThanOrEqualTo(shortTtl());
		acquireWhenFree(attempt(lease.mode(), LONG));
		assertThat(lease.isValid()).isFalse();
		assertThat(Duration.ofNanos(System.nanoTime() - now)).isGreaterThanOrEqualTo(remaining);
	}

	@ParameterizedTest
	@EnumSource
	void expiredLeaseIsNeitherRenewedNorCreatedAgain(LockMode mode) {
		LockEntry lease = acquire(attempt(mode, shortTtl()));
		letEnd(lease);
		awaitExpiry(shortTtl());
		assertThat(Entries.renew(lease, LONG)).isEqualTo(Ownership.EXPIRED);
		assertThat(release(lease)).isEqualTo(Ownership.EXPIRED);
		acquire(attempt(mode, LONG));
	}

	@ParameterizedTest
	@EnumSource
	void releasedLeaseIsNeitherRenewedNorCreatedAgain(LockMode mode) {
		LockEntry lease = acquire(attempt(mode, LONG));
		release(lease);
		assertThat(Entries.renew(lease, LONG)).isEqualTo(Ownership.EXPIRED);
		acquire(attempt(mode, LONG));
	}

	@ParameterizedTest
	@EnumSource
	void lostLeaseDoesNotTouchTheEntryOfTheNextHolder(LockMode mode) {
		LockEntry lost = acquire(attempt(mode, shortTtl()));
		letEnd(lost);
		LockEntry next = acquireWhenFree(attempt(mode, LONG));
		assertThat(Entries.renew(lost, LONG.dividedBy(4))).isEqualTo(Ownership.TAKEN);
		assertThat(backend().find(attempt(mode, LONG).name())).isNotNull().satisfies((entry) -> {
			if (entry.remaining() != null) {
				assertThat(entry.remaining()).isGreaterThan(LONG.dividedBy(2));
			}
		});
		assertThat(release(lost)).isEqualTo(Ownership.TAKEN);
		assertStillHeld(next);
		long start = System.nanoTime();
		assertThat(Entries.renew(next, shortTtl())).isEqualTo(Ownership.HELD);
		assertThat(Entries.renew(lost, LONG)).isNotEqualTo(Ownership.HELD);
		if (hasTtl(next)) {
			acquireWhenFree(attempt(mode, LONG));
			assertShortTtlHasElapsed(start);
		}
	}

	@ParameterizedTest
	@EnumSource
	void renewalProlongs(LockMode mode) {
		try (LockTemplate template = template(); LockLease lease = prolonged(template, mode)) {
			assertThat(lease.remaining()).isGreaterThan(shortTtl()).isLessThanOrEqualTo(LONG);
			awaitTime(shortTtl());
			assertBusy(attempt(LockMode.EFFICIENCY, LONG));
			lease.extend(LONG);
		}
	}

	private LockLease prolonged(LockTemplate template, LockMode mode) {
		while (true) {
			LockLease lease = template.acquireDetached(request(mode, shortTtl()));
			long end = System.nanoTime() + lease.remaining().toNanos();
			try {
				lease.extend(LONG);
				return lease;
			}
			catch (LockLostException ex) {
				// Only if the machine stood still for longer than the ttl
				assertThat(System.nanoTime() - end).as("refused after the end, in ns").isNotNegative();
				lease.close();
			}
		}
	}

	@ParameterizedTest
	@EnumSource
	void renewalShortens(LockMode mode) {
		LockEntry lease = acquire(attempt(mode, LONG));
		long start = System.nanoTime();
		assertThat(Entries.renew(lease, shortTtl())).isEqualTo(Ownership.HELD);
		assumeThat(hasTtl(lease)).as("entries have a ttl").isTrue();
		acquireWhenFree(attempt(mode, LONG));
		assertShortTtlHasElapsed(start);
	}

	@ParameterizedTest
	@ValueSource(strings = { "%s:{a:b'c\"d\\e$f*g?h[i]}", "app%%3A%s:{100%%25 %%7Bsure%%7D}",
			"%s:{%%#9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08}", "%s:{%%uD800%%00%%0A}",
			"%s:{żółw-日本語-🔒}", "%s:{key with spaces, commas; 'quotes' -- and /* comments */}" })
	void strangeNamesAreLockedLikeOthers(String pattern) {
		assertThatNameWorks(pattern.formatted(this.id));
	}

	@ParameterizedTest
	@ValueSource(strings = { "x", "é", "日", "🔒" })
	void longestNamesAreNotCutOff(String character) {
		String start = this.id + ":{";
		int space = 256 - start.length() - "}".length();
		String filling = character.repeat(space / character.getBytes(StandardCharsets.UTF_8).length - 1);
		String name = start + filling + "1}";
		assertThat(name.getBytes(StandardCharsets.UTF_8)).hasSizeBetween(249, 256);
		assertThatNameWorks(name);
		acquire(attempt(name, LockMode.EFFICIENCY, LONG));
		acquire(attempt(start + filling + "2}", LockMode.EFFICIENCY, LONG));
	}

	private void assertThatNameWorks(String name) {
		for (LockMode mode : LockMode.values()) {
			if (backend().supports(mode)) {
				LockEntry lease = acquire(attempt(name, mode, LONG));
				assertBusy(attempt(name, mode, LONG));
				assertThat(Entries.renew(lease, LONG)).isEqualTo(Ownership.HELD);
				assertThat(release(lease)).isEqualTo(Ownership.HELD);
			}
		}
	}

}
