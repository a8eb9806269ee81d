package org.lockspring.memory;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.internal.TokenLimit;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Keeps locks in memory, for tests and for applications that always run as one process.
 * All locks share one counter, so a lock that is not held uses no memory. A token is at
 * least the wall clock's time in microseconds, as in Redis. A database that outlives the
 * process, or that two test contexts share, therefore accepts the tokens of each, unless
 * the clock steps back.
 * <p>
 * The auto-configuration provides this class as a bean if {@code lock.efficiency.backend}
 * or {@code lock.correctness.backend} is {@code memory}, and with
 * {@code lock.enabled=false}.
 *
 * @since 0.1.0
 */
public final class MemoryLockBackend implements LockBackend, AopInfrastructureBean {

	private final Map<String, Held> entries = new ConcurrentHashMap<>();

	private final AtomicLong counter = new AtomicLong();

	private final LongSupplier clock;

	private final MemoryReaders readers;

	private volatile boolean unavailable;

	/** The number of entries at which the expired ones are removed. */
	private int sweepAt;

	/** Create a backend without locks. */
	public MemoryLockBackend() {
		this(System::nanoTime);
	}

	MemoryLockBackend(LongSupplier clock) {
		this.clock = clock;
		this.readers = new MemoryReaders(this, clock);
	}

	@Override
	public String name() {
		return "memory";
	}

	@Override
	public boolean supports(LockMode mode) {
		return true;
	}

	@Override
	public CompletionStage<Acquisition> acquire(LockAttempt attempt) {
		return CompletableFuture.completedFuture(acquire(attempt, ""));
	}

	@Override
	public CompletionStage<Acquisition> handOver(LockEntry entry, LockAttempt attempt) {
		return CompletableFuture.completedFuture(acquire(attempt, ((Entry) entry).owner()));
	}

	private Acquisition acquire(LockAttempt attempt, String replaced) {
		return this.unavailable ? outage(attempt)
				: attempt.shared() ? this.readers.acquire(attempt) : store(attempt, replaced);
	}

	@Override
	public boolean supportsSharedLocks() {
		return true;
	}

	@Override
	public CompletionStage<LockEntry> reserve(LockAttempt attempt) {
		return CompletableFuture.completedFuture(this.readers.reserve(attempt));
	}

	@Nullable String owner(String name) {
		Held held = this.entries.get(name);
		return (held != null && !held.isOver(this.clock.getAsLong())) ? held.owner : null;
	}

	private static Acquisition outage(LockAttempt attempt) {
		return new Acquisition.Refused(new LockUnavailableException(
				("Lock %s could not be acquired: a test has called LockFaults.makeUnavailable. "
						+ "LockFaults.reset ends the outage")
					.formatted(attempt.description()),
				null, true));
	}

	/**
	 * Synchronized, because tokens must rise in the order in which entries are created.
	 */
	synchronized Acquisition store(LockAttempt attempt, String replaced) {
		long now = this.clock.getAsLong();
		long end = now + attempt.ttl().toNanos();
		if (this.entries.size() >= this.sweepAt) {
			// Nobody releases a named lock that was abandoned
			this.entries.values().removeIf((each) -> each.isOver(now));
			this.sweepAt = 2 * this.entries.size() + 16;
		}
		Held held = this.entries.compute(attempt.name(), (name, present) -> {
			if (present == null || present.isOver(now) || present.owner.equals(replaced)) {
				return new Held(attempt.owner(), token(attempt), end);
			}
			return present.owner.equals(attempt.owner()) ? present.until(end) : present;
		});
		return held.owner.equals(attempt.owner())
				? new Acquisition.Granted(new Entry(this.entries, this.clock, attempt.name(), held.owner, held.token))
				: new Acquisition.Busy(Duration.ofNanos(held.end - now), held.owner);
	}

	private @Nullable FencingToken token(LockAttempt attempt) {
		if (attempt.mode() != LockMode.CORRECTNESS) {
			return null;
		}
		long micros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
		return new FencingToken(this.counter.updateAndGet((last) -> Math.max(last + 1, micros)), attempt.owner());
	}

	@Override
	public CompletionStage<Boolean> withdraw(LockAttempt attempt) {
		if (attempt.shared()) {
			this.readers.change(attempt, null);
		}
		return new Entry(this.entries, this.clock, attempt.name(), attempt.owner(), null).release()
			.thenApply((found) -> true);
	}

	@Override
	public List<Assumption> assumptions(LockMode mode) {
		return List.of(Assumption.unchecked("single-process", "Only this process acquires these locks"));
	}

	@Override
	public List<StoredLock> findAll(String prefix, int limit) {
		long now = this.clock.getAsLong();
		return this.entries.entrySet()
			.stream()
			.filter((entry) -> entry.getKey().startsWith(prefix) && !entry.getValue().isOver(now))
			.limit(limit)
			.map((entry) -> entry.getValue().stored(entry.getKey(), now))
			.toList();
	}

	@Override
	public boolean supportsNamedLocks() {
		return true;
	}

	@Override
	public LockEntry resume(StoredLock lock) {
		return new Entry(this.entries, this.clock, lock.name(), lock.owner(), null);
	}

	@Override
	public CompletionStage<Boolean> delete(StoredLock lock) {
		return new Entry(this.entries, this.clock, lock.name(), lock.owner(), null).release()
			.thenApply((found) -> found == Ownership.HELD);
	}

	@Override
	public CompletionStage<?> raiseToken(String name, long token) {
		TokenLimit.requireRoomAbove(token);
		return CompletableFuture.completedFuture(this.counter.accumulateAndGet(token, Math::max));
	}

	/**
	 * Remove all locks, like a store that has lost its data. Tokens continue to rise.
	 */
	public void reset() {
		resetExcept(Set.of());
	}

	void resetExcept(Set<String> names) {
		this.entries.keySet().retainAll(names);
		this.readers.reset();
	}

	void setAvailable(boolean available) {
		this.unavailable = !available;
	}

	private record Held(String owner, @Nullable FencingToken token, long end) {

		boolean isOver(long now) {
			return this.end - now <= 0;
		}

		StoredLock stored(String name, long now) {
			return new StoredLock(name, this.owner, (this.token != null) ? this.token.value() : null,
					Duration.ofNanos(this.end - now));
		}

		Held until(long end) {
			return new Held(this.owner, this.token, end);
		}

	}

	private record Entry(Map<String, Held> entries, LongSupplier clock, String name, String owner,
			@Nullable FencingToken fencingToken) implements LockEntry {

		@Override
		public CompletionStage<Ownership> renew(Duration ttl) {
			return change((held) -> held.until(this.clock.getAsLong() + ttl.toNanos()));
		}

		@Override
		public CompletionStage<Ownership> release() {
			return change((held) -> null);
		}

		private CompletionStage<Ownership> change(Function<Held, @Nullable Held> change) {
			Ownership[] found = { Ownership.EXPIRED };
			this.entries.computeIfPresent(this.name, (name, held) -> {
				if (held.isOver(this.clock.getAsLong())) {
					return null;
				}
				boolean ours = held.owner.equals(this.owner);
				found[0] = ours ? Ownership.HELD : Ownership.TAKEN;
				return ours ? change.apply(held) : held;
			});
			return CompletableFuture.completedFuture(found[0]);
		}

		@Override
		public boolean isTransferable() {
			return true;
		}

	}

}
