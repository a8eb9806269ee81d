package org.lockspring.core;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockHolder;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.StoredLock;
import org.lockspring.backend.internal.BulkRequests;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.internal.queue.LockCoordinator;
import org.lockspring.core.internal.queue.Owners;
import org.lockspring.fencing.internal.StoredOwner;

/**
 * The locks of one namespace that all instances hold, read from the stores. Locks that
 * belong to a transaction are missing: only the database knows their holders.
 * <p>
 * The methods wait for the stores. They throw an {@link UnsupportedOperationException} if
 * a store cannot list its locks.
 *
 * @since 0.1.0
 */
public final class HeldLocks {

	private final List<LockBackend> backends;

	private final StoredNames names;

	/**
	 * Create a view.
	 * @param backends the stores
	 * @param settings contain the namespace
	 */
	public HeldLocks(LockBackends backends, LockSettings settings) {
		this.backends = Stream.of(backends.efficiency(), backends.correctness())
			.filter(Objects::nonNull)
			.distinct()
			.toList();
		this.names = new StoredNames(settings.namespace());
	}

	/**
	 * Read the locks that are held now.
	 * @param limit the maximum number of locks from each store
	 * @return the locks, in the order of their keys. If there are more than the limit,
	 * the store chooses
	 */
	public List<HeldLock> list(int limit) {
		return read(limit).stream().map(Listed::describe).toList();
	}

	List<Listed> read(int limit) {
		return this.backends.stream()
			.flatMap((backend) -> backend.findAll(this.names.prefix(), limit)
				.stream()
				.map((lock) -> listed(backend, lock)))
			.sorted(Comparator.comparing(Listed::key))
			.toList();
	}

	/**
	 * Read one lock.
	 * @param key the key of the lock
	 * @return the lock; empty if nobody holds it
	 */
	public Optional<HeldLock> find(String key) {
		String name = this.names.of(key);
		return this.backends.stream()
			.flatMap((backend) -> Stream.ofNullable(backend.find(name)).map((lock) -> listed(backend, lock).describe()))
			.findFirst();
	}

	/** Return how many of some locks nobody holds. */
	int countFree(List<String> keys) {
		List<String> free = new ArrayList<>(keys);
		free.replaceAll(this.names::of);
		for (LockBackend backend : this.backends) {
			if (backend instanceof BulkRequests bulk && bulk.isWorthLookingUp(free)) {
				free.removeAll(LockCoordinator.join(bulk.held(List.copyOf(free))));
			}
			else {
				free.removeIf((name) -> backend.find(name) != null);
			}
		}
		return free.size();
	}

	/**
	 * Release a lock although its critical section may still run. Its holder learns of
	 * the loss when it next renews its lease.
	 * @param key the key of the lock
	 * @param owner the {@linkplain HeldLock#owner() owner} of the entry
	 * @return whether that owner held the lock
	 */
	public boolean release(String key, String owner) {
		String name = this.names.of(key);
		return this.backends.stream().anyMatch((backend) -> {
			StoredLock lock = backend.find(name);
			return lock != null && StoredOwner.matches(lock.owner(), owner)
					&& LockCoordinator.join(backend.delete(lock));
		});
	}

	private Listed listed(LockBackend backend, StoredLock lock) {
		return new Listed(this.names.key(lock.name()), backend.name(), lock);
	}

	/** A lock whose owner has not been parsed, which costs more than reading it. */
	record Listed(String key, String backend, StoredLock lock) {

		HeldLock describe() {
			return new HeldLock(this.key, this.lock.name(), this.backend, this.lock.owner(),
					Owners.holder(this.lock.owner(), this.lock.remaining()), this.lock.token());
		}

	}

	/**
	 * A lock that an instance holds.
	 *
	 * @param key the key; shortened, and with a hash, if it was too long for the store
	 * @param name the full name in the store
	 * @param backend the name of the store
	 * @param owner the whole owner of the entry
	 * @param holder the instance that holds the lock
	 * @param token the value of the fencing token; {@code null} if there is none, or if
	 * the store does not tell. Some stores also number the locks in EFFICIENCY
	 */
	public record HeldLock(String key, String name, String backend, String owner, LockHolder holder,
			@Nullable Long token) {

		/**
		 * Return this lock with another text in place of its key and name.
		 * @param text the text
		 * @return a lock
		 */
		public HeldLock withKey(String text) {
			return new HeldLock(text, text, this.backend, this.owner, this.holder, this.token);
		}

	}

}
