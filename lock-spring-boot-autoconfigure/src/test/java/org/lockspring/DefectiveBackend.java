package org.lockspring;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.fencing.FencingToken;

/**
 * A backend in memory with one mistake that real ones have made, to see
 * {@link LockBackendContract} turn red.
 */
final class DefectiveBackend implements LockBackend {

	private final Defect defect;

	private final Map<String, Entry> entries = new HashMap<>();

	private final CountDownLatch checked = new CountDownLatch(2);

	private final CountDownLatch taken = new CountDownLatch(2);

	private long counter;

	DefectiveBackend(Defect defect) {
		this.defect = defect;
	}

	@Override
	public String name() {
		return "defective";
	}

	@Override
	public boolean supports(LockMode mode) {
		return true;
	}

	@Override
	public CompletionStage<Acquisition> acquire(LockAttempt attempt) {
		return CompletableFuture.completedFuture(tryAcquire(attempt));
	}

	@Override
	public CompletionStage<Boolean> withdraw(LockAttempt attempt) {
		return CompletableFuture.completedFuture(true);
	}

	private Acquisition tryAcquire(LockAttempt attempt) {
		if (this.defect == Defect.CHECKS_THEN_ACTS) {
			synchronized (this) {
				if (live(key(attempt)) != null) {
					return new Acquisition.Busy(null, null);
				}
			}
			meet(this.checked);
		}
		Acquisition acquisition;
		synchronized (this) {
			acquisition = take(attempt, key(attempt));
		}
		if (is(Defect.CHECKS_THEN_ACTS) || is(Defect.GRANTS_TO_ALL)) {
			meet(this.taken);
		}
		return acquisition;
	}

	/** Let the first caller wait for a second one, so that their race needs no luck. */
	private static void meet(CountDownLatch callers) {
		callers.countDown();
		try {
			// A contract without a second caller goes on, and misses the defect
			boolean unused = callers.await(1, TimeUnit.MINUTES);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	private Acquisition take(LockAttempt attempt, String key) {
		Entry held = live(key);
		boolean again = held != null && held.owner.equals(attempt.owner()) && !is(Defect.DOES_NOT_KNOW_ITS_OWNER);
		if (held != null && !again && !is(Defect.GRANTS_TO_ALL) && !is(Defect.CHECKS_THEN_ACTS)) {
			Duration left = Duration.ofNanos(held.until - System.nanoTime());
			return new Acquisition.Busy(is(Defect.TELLS_THE_ASKERS_TTL) ? attempt.ttl() : left,
					is(Defect.NAMES_THE_ASKER) ? attempt.owner() : held.owner);
		}
		Entry entry = new Entry(attempt.owner(), token(attempt, held, again));
		entry.setTtl(is(Defect.EXPIRES_EARLY) ? attempt.ttl().dividedBy(1000) : attempt.ttl());
		this.entries.put(key, entry);
		return new Acquisition.Granted(new Lease(key, entry));
	}

	private @Nullable FencingToken token(LockAttempt attempt, @Nullable Entry held, boolean again) {
		if (attempt.mode() == LockMode.EFFICIENCY) {
			return is(Defect.EFFICIENCY_HAS_TOKENS) ? new FencingToken(1) : null;
		}
		if (again && held != null && !is(Defect.NEW_TOKEN_FOR_REPEATED_REQUEST)) {
			return held.token;
		}
		if (is(Defect.COUNTER_EXPIRES_WITH_ENTRY)) {
			Entry last = this.entries.get(key(attempt));
			return new FencingToken((last != null && last.isLive()) ? last.token.value() + 1 : 1);
		}
		return new FencingToken(is(Defect.TOKENS_STAND_STILL) ? 1 : ++this.counter);
	}

	private @Nullable Entry live(String key) {
		Entry entry = this.entries.get(key);
		return (entry != null && (entry.isLive() || is(Defect.NEVER_EXPIRES))) ? entry : null;
	}

	private String key(LockAttempt attempt) {
		String name = attempt.name();
		return switch (this.defect) {
			case MODES_ARE_SEPARATE -> attempt.mode() + name;
			case IGNORES_CASE -> name.toLowerCase(Locale.ROOT);
			case CUTS_NAMES_OFF -> name.substring(0, Math.min(name.length(), 80));
			case ONE_LOCK_FOR_ALL -> "";
			default -> name;
		};
	}

	private boolean is(Defect candidate) {
		return this.defect == candidate;
	}

	@Override
	public synchronized List<StoredLock> findAll(String prefix, int limit) {
		return this.entries.entrySet()
			.stream()
			.filter((entry) -> entry.getKey().startsWith(prefix) || is(Defect.LISTS_ALL_NAMESPACES))
			.filter((entry) -> entry.getValue().isLive() || is(Defect.LISTS_ENDED_LOCKS))
			.limit(limit)
			.map((entry) -> new StoredLock(entry.getKey(), entry.getValue().owner,
					(entry.getValue().token != null) ? entry.getValue().token.value() : null,
					Duration.ofNanos(entry.getValue().until - System.nanoTime())))
			.toList();
	}

	@Override
	public synchronized CompletionStage<Boolean> delete(StoredLock lock) {
		Entry entry = live(lock.name());
		boolean deletes = entry != null && (entry.owner.equals(lock.owner()) || is(Defect.DELETES_ANYBODYS));
		if (deletes) {
			this.entries.remove(lock.name());
		}
		return CompletableFuture.completedFuture(deletes);
	}

	@Override
	public synchronized CompletionStage<?> raiseToken(String name, long token) {
		this.counter = is(Defect.LOWERS_TOKENS) ? token : Math.max(this.counter, token);
		return CompletableFuture.completedFuture(null);
	}

	@Override
	public List<Assumption> assumptions(LockMode mode) {
		return List.of();
	}

	private static final class Entry {

		private final String owner;

		private final @Nullable FencingToken token;

		private long until;

		Entry(String owner, @Nullable FencingToken token) {
			this.owner = owner;
			this.token = token;
		}

		void setTtl(Duration ttl) {
			this.until = System.nanoTime() + ttl.toNanos();
		}

		boolean isLive() {
			return this.until - System.nanoTime() > 0;
		}

	}

	private final class Lease implements LockEntry {

		private final String key;

		private final Entry mine;

		private boolean renewed;

		Lease(String key, Entry mine) {
			this.key = key;
			this.mine = mine;
		}

		@Override
		public @Nullable FencingToken fencingToken() {
			return (is(Defect.RENEWAL_CHANGES_TOKEN) && this.renewed) ? new FencingToken(1_000_000) : this.mine.token;
		}

		@Override
		public CompletionStage<Ownership> renew(Duration ttl) {
			synchronized (DefectiveBackend.this) {
				Entry entry = live(this.key);
				if (entry == null && is(Defect.RENEWAL_CREATES)) {
					DefectiveBackend.this.entries.put(this.key, this.mine);
					entry = this.mine;
				}
				Ownership ownership = ownership(entry);
				boolean allowed = ownership == Ownership.HELD || is(Defect.RENEWAL_OF_ANYBODYS);
				if (entry != null && allowed && !is(Defect.RENEWAL_DOES_NOTHING)) {
					long until = entry.until;
					entry.setTtl(ttl);
					if (is(Defect.RENEWAL_ONLY_PROLONGS)) {
						entry.until = Math.max(until, entry.until);
					}
				}
				this.renewed = true;
				return CompletableFuture.completedFuture(ownership);
			}
		}

		@Override
		public CompletionStage<Ownership> release() {
			synchronized (DefectiveBackend.this) {
				Ownership ownership = ownership(live(this.key));
				if (ownership == Ownership.HELD || is(Defect.RELEASES_ANYBODYS)) {
					DefectiveBackend.this.entries.remove(this.key);
				}
				return CompletableFuture
					.completedFuture(is(Defect.RELEASE_ALWAYS_SUCCEEDS) ? Ownership.HELD : ownership);
			}
		}

		private Ownership ownership(@Nullable Entry entry) {
			if (entry == null) {
				return Ownership.EXPIRED;
			}
			return entry.owner.equals(this.mine.owner) ? Ownership.HELD : Ownership.TAKEN;
		}

	}

	/** What is wrong, and which test of the contract has to see it. */
	enum Defect {

		NONE(""),

		GRANTS_TO_ALL("noUpdateIsLostUnderTheLock"),

		CHECKS_THEN_ACTS("noUpdateIsLostUnderTheLock"),

		TELLS_THE_ASKERS_TTL("secondOwnerIsBusyAndToldWhenToRetry"),

		NAMES_THE_ASKER("everybodySeesWhoHoldsTheLock"),

		LISTS_ALL_NAMESPACES("locksOfOneNamespaceAreListed"),

		LISTS_ENDED_LOCKS("locksOfOneNamespaceAreListed"),

		DELETES_ANYBODYS("entryOfAnotherProcessIsDeletedOnlyForItsOwner"),

		DOES_NOT_KNOW_ITS_OWNER("repeatedRequestIsGrantedAgainWithTheSameToken"),

		NEW_TOKEN_FOR_REPEATED_REQUEST("repeatedRequestIsGrantedAgainWithTheSameToken"),

		EFFICIENCY_HAS_TOKENS("efficiencyHasNoToken"),

		TOKENS_STAND_STILL("tokensRiseWithEveryAcquisition"),

		LOWERS_TOKENS("tokensCanBeRaisedButNotLowered"),

		COUNTER_EXPIRES_WITH_ENTRY("tokensRiseWhenEntriesExpire"),

		RENEWAL_CHANGES_TOKEN("renewalKeepsTheToken"),

		MODES_ARE_SEPARATE("efficiencyAndCorrectnessOfOneNameExcludeEachOther"),

		IGNORES_CASE("differentNamesDoNotExcludeEachOther"),

		ONE_LOCK_FOR_ALL("differentNamesDoNotExcludeEachOther"),

		CUTS_NAMES_OFF("longestNamesAreNotCutOff"),

		NEVER_EXPIRES("entryOfACrashedHolderVanishesNotBeforeTheLeaseIsOver"),

		EXPIRES_EARLY("entryOfACrashedHolderVanishesNotBeforeTheLeaseIsOver"),

		RELEASES_ANYBODYS("lostLeaseDoesNotTouchTheEntryOfTheNextHolder"),

		RELEASE_ALWAYS_SUCCEEDS("releaseFreesTheLockOnce"),

		RENEWAL_CREATES("expiredLeaseIsNeitherRenewedNorCreatedAgain"),

		RENEWAL_OF_ANYBODYS("lostLeaseDoesNotTouchTheEntryOfTheNextHolder"),

		RENEWAL_DOES_NOTHING("renewalProlongs"),

		RENEWAL_ONLY_PROLONGS("renewalShortens");

		private final String caughtBy;

		Defect(String caughtBy) {
			this.caughtBy = caughtBy;
		}

		String caughtBy() {
			return this.caughtBy;
		}

	}

}
