package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

import org.jspecify.annotations.Nullable;
import org.lockspring.core.LocalLock;

/**
 * Chooses among the callers of this process while they are listed, so that few besides
 * the chosen ones have to be described. Not thread-safe.
 */
public final class LocalSelection {

	private static final Comparator<LocalLock> ORDER = Comparator.comparing((LocalLock lock) -> lock.owner() == null)
		.thenComparing(LocalLock::elapsed, Comparator.reverseOrder());

	private final @Nullable String key;

	private final int size;

	private final List<LocalLock> added = new ArrayList<>();

	/** The first locks so far, with the last of them at the head. */
	private final PriorityQueue<LocalLock> leading = new PriorityQueue<>(ORDER.reversed());

	private int total;

	/**
	 * Create an empty selection.
	 * @param key the key of the only lock; {@code null} for all
	 * @param size how many callers {@link #first()} returns at most
	 */
	public LocalSelection(@Nullable String key, int size) {
		this.key = key;
		this.size = size;
	}

	@Nullable String key() {
		return this.key;
	}

	/** Count a caller, and return whether it has to be {@linkplain #add added}. */
	boolean admits(String key, boolean waits, Duration elapsed) {
		if (this.key != null && !this.key.equals(key)) {
			return false;
		}
		this.total++;
		if (this.leading.size() < this.size) {
			return true;
		}
		LocalLock last = this.leading.peek();
		return last != null && ((waits == (last.owner() == null)) ? elapsed.compareTo(last.elapsed()) > 0 : !waits);
	}

	void add(LocalLock lock) {
		this.added.add(lock);
		this.leading.add(lock);
		if (this.leading.size() > this.size) {
			this.leading.remove();
		}
	}

	/** Consider a caller that has been described already. */
	public void offer(LocalLock lock) {
		if (admits(lock.key(), lock.owner() == null, lock.elapsed())) {
			add(lock);
		}
	}

	/** Return the callers that were described, in the order in which they were listed. */
	public List<LocalLock> described() {
		return List.copyOf(this.added);
	}

	/** Return the holders and then the waiters, each beginning with the oldest. */
	public List<LocalLock> first() {
		return this.added.stream().sorted(ORDER).limit(this.size).toList();
	}

	/** Return the number of all callers of the key, or of all keys. */
	public int total() {
		return this.total;
	}

}
