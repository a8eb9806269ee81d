package org.lockspring.backend.internal;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;

import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;

/**
 * A {@link LockBackend} that serves many locks in fewer round trips than one for each.
 */
public interface BulkRequests {

	/**
	 * Ask for several locks, each as by {@link LockBackend#acquire}. The request is not
	 * atomic, and never waits for a holder.
	 * @param attempts the attempts, for different names, in the order of their keys
	 * @return an answer for each attempt, in the same order
	 */
	List<CompletionStage<Acquisition>> acquireAll(List<LockAttempt> attempts);

	/**
	 * Look up which locks are held. The answer may be outdated when it arrives.
	 * @param names the stored names
	 * @return those of the names that have a live entry
	 */
	CompletionStage<Set<String>> held(List<String> names);

	/**
	 * Release several locks, each as by {@link LockEntry#release}.
	 * @param entries entries for which {@link #releasesTogether} holds
	 * @return an answer for each entry, in the same order
	 */
	default List<CompletionStage<Ownership>> releaseAll(List<LockEntry> entries) {
		return entries.stream().map(LockEntry::release).toList();
	}

	/**
	 * Return whether {@link #releaseAll} saves round trips for an entry. Never blocks.
	 */
	default boolean releasesTogether(LockEntry entry) {
		return false;
	}

	/** Return whether {@link #acquireAll} saves round trips for a lock. Never blocks. */
	default boolean acquiresTogether(String name) {
		return true;
	}

	/** Return whether {@link #held} saves round trips for a lock. Never blocks. */
	default boolean looksUpTogether(String name) {
		return true;
	}

	/** Return whether {@link #held} saves round trips for all of some locks. */
	default boolean isWorthLookingUp(List<String> names) {
		return names.size() > 1 && names.stream().allMatch(this::looksUpTogether);
	}

}
