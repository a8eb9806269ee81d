package org.lockspring.memory;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.fencing.FencingToken;

/**
 * The readers and the waiting writers of a {@link MemoryLockBackend}, each with its own
 * end. They change under the backend's monitor, together with its entries.
 */
final class MemoryReaders {

	private final MemoryLockBackend store;

	private final LongSupplier clock;

	private final Map<String, Group> groups = new HashMap<>();

	private final Map<String, Map<String, Long>> writers = new HashMap<>();

	private long count;

	MemoryReaders(MemoryLockBackend store, LongSupplier clock) {
		this.store = store;
		this.clock = clock;
	}

	Acquisition acquire(LockAttempt attempt) {
		synchronized (this.store) {
			Group group = group(attempt.name());
			long now = this.clock.getAsLong();
			for (var writer : this.writers.getOrDefault(attempt.name(), Map.of()).entrySet()) {
				if (writer.getValue() - now > 0 && (group == null || !group.ends.containsKey(attempt.owner()))) {
					return new Acquisition.Busy(Duration.ofNanos(writer.getValue() - now), writer.getKey());
				}
			}
			if (group == null) {
				group = new Group(LockBackend.READERS + ++this.count, new HashMap<>());
				if (store(attempt, group, attempt.ttl().toNanos()) instanceof Acquisition.Busy busy) {
					return busy;
				}
				this.groups.put(attempt.name(), group);
			}
			group.ends.putIfAbsent(attempt.owner(), now + attempt.ttl().toNanos());
			change(attempt, attempt.ttl());
			return new Acquisition.Granted(new Entry(this, attempt));
		}
	}

	/**
	 * Prolong a reader, or remove it. Its group ends with the last one.
	 * @param ttl {@code null} to remove it
	 */
	Ownership change(LockAttempt attempt, @Nullable Duration ttl) {
		synchronized (this.store) {
			Group group = group(attempt.name());
			if (group == null || !group.ends.containsKey(attempt.owner())) {
				return (group == null && this.store.owner(attempt.name()) != null) ? Ownership.TAKEN
						: Ownership.EXPIRED;
			}
			long now = this.clock.getAsLong();
			group.ends.computeIfPresent(attempt.owner(),
					(owner, end) -> (ttl != null) ? now + Math.max(end - now, ttl.toNanos()) : null);
			store(attempt, group, group.ends.values().stream().mapToLong((end) -> end - now).max().orElse(0));
			if (group.ends.isEmpty()) {
				this.groups.remove(attempt.name());
			}
			return Ownership.HELD;
		}
	}

	/** Return the readers that hold a lock now. */
	private @Nullable Group group(String name) {
		return this.groups.computeIfPresent(name, (key, group) -> {
			long now = this.clock.getAsLong();
			group.ends.values().removeIf((end) -> end - now <= 0);
			return group.owner.equals(this.store.owner(name)) ? group : null;
		});
	}

	private Acquisition store(LockAttempt attempt, Group group, long nanos) {
		return this.store.store(new LockAttempt(attempt.name(), group.owner, LockMode.EFFICIENCY,
				Duration.ofNanos(nanos), attempt.description()), "");
	}

	LockEntry reserve(LockAttempt attempt) {
		synchronized (this.store) {
			this.writers.computeIfAbsent(attempt.name(), (name) -> new HashMap<>())
				.put(attempt.owner(), this.clock.getAsLong() + attempt.ttl().toNanos());
			return new Entry(this, attempt);
		}
	}

	private Ownership cancel(LockAttempt attempt) {
		synchronized (this.store) {
			this.writers.computeIfPresent(attempt.name(), (name, ends) -> {
				ends.remove(attempt.owner());
				return ends.isEmpty() ? null : ends;
			});
			return Ownership.HELD;
		}
	}

	void reset() {
		synchronized (this.store) {
			this.groups.clear();
			this.writers.clear();
		}
	}

	private record Group(String owner, Map<String, Long> ends) {
	}

	/** Of a reader, or of a reservation. */
	private record Entry(MemoryReaders readers, LockAttempt attempt) implements LockEntry {

		@Override
		public @Nullable FencingToken fencingToken() {
			return null;
		}

		@Override
		public CompletionStage<Ownership> renew(Duration ttl) {
			return CompletableFuture.completedFuture(this.readers.change(this.attempt, ttl));
		}

		@Override
		public CompletionStage<Ownership> release() {
			return CompletableFuture.completedFuture(this.attempt.shared() ? this.readers.change(this.attempt, null)
					: this.readers.cancel(this.attempt));
		}

		@Override
		public boolean isTransferable() {
			return true;
		}

	}

}
