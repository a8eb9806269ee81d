package org.lockspring.redisson.internal;

import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.LockEntry.Renewal;
import org.lockspring.backend.StoredLock;
import org.lockspring.backend.internal.BriefAnswers;
import org.lockspring.backend.internal.BulkRequests;
import org.lockspring.backend.internal.EntryPair;
import org.lockspring.internal.LibraryThreads;
import org.redisson.api.RedissonClient;

/**
 * Grants a listed lock only if both a store and Redisson do. The store is asked first, on
 * the caller's thread, where a routing {@code DataSource} sees its tenant. A process
 * never keeps one half while it waits for the other. Other locks only pass through.
 */
final class RedissonBackend implements LockBackend, BulkRequests, BriefAnswers {

	/** The callers look again soon, because only the plain lock signals its release. */
	private static final Acquisition BUSY = new Acquisition.Busy(Duration.ofMillis(100), null);

	/** Redisson's remaining time of a lock that nobody holds. */
	private static final long FREE = -2;

	private final Map<String, RedissonWait> waits = new ConcurrentHashMap<>();

	private final LockBackend store;

	private final RedissonClient client;

	private final RedissonNames names;

	private final LibraryThreads blocking;

	RedissonBackend(LockBackend store, RedissonClient client, RedissonNames names, LibraryThreads blocking) {
		this.store = store;
		this.client = client;
		this.names = names;
		this.blocking = blocking;
	}

	@Override
	public CompletionStage<Acquisition> acquire(LockAttempt attempt) {
		String key = Objects.requireNonNull(this.names.key(attempt.name()), "The caller no longer waits for the lock");
		String name = this.names.rlock(key);
		if (name == null) {
			return this.store.acquire(attempt);
		}
		RedissonWait wait = this.waits.get(attempt.name());
		RedissonHold own = new RedissonHold(this.client, name, this.blocking);
		if (wait != null && wait.isWaiting() && own.isLocked().exceptionally((ex) -> false).join()) {
			// Giving the entry back would signal a release, and so lead here again
			return CompletableFuture.completedFuture(BUSY);
		}
		RedissonHold won = (wait != null) ? wait.take(own) : null;
		RedissonHold hold = (won != null) ? won : own;
		return EntryPair.send(() -> this.store.acquire(attempt)).whenComplete((answer, ex) -> {
			if (won != null && !(answer instanceof Acquisition.Granted)) {
				var unused = won.release();
			}
		})
			.thenCompose((answer) -> (answer instanceof Acquisition.Granted granted)
					? addRLock(attempt, granted.entry(), hold) : CompletableFuture.completedFuture(answer));
	}

	private CompletableFuture<Acquisition> addRLock(LockAttempt attempt, LockEntry stored, RedissonHold hold) {
		CompletableFuture<Boolean> locked = hold.tryLock(attempt.ttl()).whenComplete((held, ex) -> {
			if (ex != null) {
				hold.withdraw(attempt.ttl());
			}
		});
		return grantOrGiveBack(locked, stored, hold).thenApply((answer) -> {
			RedissonWait wait = this.waits.get(attempt.name());
			if (wait != null && answer instanceof Acquisition.Busy) {
				wait.begin(hold, attempt.ttl());
			}
			return answer;
		});
	}

	@Override
	public CompletionStage<Acquisition> acquireBriefly(LockAttempt attempt, Predicate<String> timed) {
		return (this.store instanceof BriefAnswers brief && isUnlisted(attempt.name()))
				? brief.acquireBriefly(attempt, timed) : acquire(attempt);
	}

	/** Only locks without an RLock are acquired together. */
	@Override
	public boolean acquiresTogether(String name) {
		return this.store instanceof BulkRequests bulk && isUnlisted(name) && bulk.acquiresTogether(name);
	}

	@Override
	public List<CompletionStage<Acquisition>> acquireAll(List<LockAttempt> attempts) {
		return ((BulkRequests) this.store).acquireAll(attempts);
	}

	@Override
	public boolean looksUpTogether(String name) {
		return this.store instanceof BulkRequests bulk && isUnlisted(name) && bulk.looksUpTogether(name);
	}

	@Override
	public CompletionStage<Set<String>> held(List<String> names) {
		return ((BulkRequests) this.store).held(names);
	}

	/** Only entries without an RLock are transferable. */
	@Override
	public CompletionStage<Acquisition> handOver(LockEntry entry, LockAttempt attempt) {
		return this.store.handOver(entry, attempt);
	}

	private CompletableFuture<Acquisition> grantOrGiveBack(CompletableFuture<Boolean> locked, LockEntry stored,
			RedissonHold hold) {
		return locked.exceptionally((ex) -> false).thenCompose((held) -> {
			if (held) {
				return CompletableFuture
					.completedFuture(new Acquisition.Granted(new EntryPair(stored, hold, this.blocking)));
			}
			return CompletableFuture.allOf()
				.thenComposeAsync((now) -> stored.release(), this.blocking)
				.thenCompose((released) -> locked
					.handle((busy, ex) -> (ex != null) ? new Acquisition.Refused(RedissonHold.unavailable(ex)) : BUSY));
		});
	}

	@Override
	public int renewalBatchSize() {
		return this.store.renewalBatchSize();
	}

	/** Entries without an RLock are still renewed together. */
	@Override
	public List<CompletionStage<Ownership>> renewAll(List<Renewal> renewals) {
		List<Renewal> plain = renewals.stream().filter((each) -> !(each.entry() instanceof EntryPair)).toList();
		Iterator<CompletionStage<Ownership>> results = plain.isEmpty() ? Collections.emptyIterator()
				: this.store.renewAll(plain).iterator();
		return renewals.stream()
			.map((each) -> (each.entry() instanceof EntryPair both) ? both.renew(each.ttl()) : results.next())
			.toList();
	}

	@Override
	public @Nullable Subscription onRelease(String name, Runnable listener) {
		Subscription signals = this.store.onRelease(name, listener);
		if (rlock(name) == null) {
			return signals;
		}
		RedissonWait wait = new RedissonWait(listener);
		this.waits.put(name, wait);
		return () -> {
			this.waits.remove(name, wait);
			wait.close();
			if (signals != null) {
				signals.close();
			}
		};
	}

	/** A lock that an old instance holds is not free, although its holder is unknown. */
	@Override
	public @Nullable StoredLock find(String name) {
		StoredLock stored = this.store.find(name);
		String rlock = rlock(name);
		if (stored != null || rlock == null) {
			return stored;
		}
		try {
			long left = this.client.getLock(rlock).remainTimeToLive();
			return (left != FREE) ? new StoredLock(name, "Redisson", null, (left >= 0) ? Duration.ofMillis(left) : null)
					: null;
		}
		catch (RuntimeException ex) {
			throw RedissonHold.unavailable(ex);
		}
	}

	/** The key of a hashed name may be unknown, and listed nevertheless. */
	private boolean isUnlisted(String name) {
		String key = this.names.key(name);
		return key != null && this.names.rlock(key) == null;
	}

	private @Nullable String rlock(String name) {
		String key = this.names.key(name);
		return (key != null) ? this.names.rlock(key) : null;
	}

	@Override
	public CompletionStage<Boolean> withdraw(LockAttempt attempt) {
		return this.store.withdraw(attempt);
	}

	@Override
	public String name() {
		return this.store.name();
	}

	@Override
	public boolean supports(LockMode mode) {
		return this.store.supports(mode);
	}

	@Override
	public List<Assumption> assumptions(LockMode mode) {
		return this.store.assumptions(mode);
	}

	@Override
	public List<StoredLock> findAll(String prefix, int limit) {
		return this.store.findAll(prefix, limit);
	}

	@Override
	public CompletionStage<Boolean> delete(StoredLock lock) {
		return this.store.delete(lock);
	}

	@Override
	public CompletionStage<?> raiseToken(String name, long token) {
		return this.store.raiseToken(name, token);
	}

	/** An entry with an RLock passes on only its first token. */
	@Override
	public boolean supportsTokenBatches() {
		return this.store.supportsTokenBatches();
	}

	@Override
	public boolean supportsSharedLocks() {
		return this.store.supportsSharedLocks();
	}

	@Override
	public CompletionStage<LockEntry> reserve(LockAttempt attempt) {
		return this.store.reserve(attempt);
	}

	@Override
	public void noteCaller() {
		this.store.noteCaller();
	}

	@Override
	public void validate(LockRequest request) {
		this.store.validate(request);
	}

}
