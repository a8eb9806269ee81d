package org.lockspring.transaction.internal.fence;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.WeakHashMap;

import org.lockspring.fencing.FencingGuard;
import org.lockspring.internal.ManagedLease;

/**
 * The guards at which the token of an acquisition is known to be committed, so that no
 * rollback lets an older holder in. For any other guard, it keeps the time of the first
 * claim. Thread-safe.
 */
final class CommittedTokens {

	/** Has the time of the first claim, or none once the token is committed. */
	private final Map<ManagedLease, Map<FencingGuard, OptionalLong>> guards = new WeakHashMap<>();

	/**
	 * Note a claim in an open transaction.
	 * @param sent the {@link System#nanoTime} before its request
	 */
	synchronized void claimed(ManagedLease lease, FencingGuard guard, long sent) {
		of(lease).putIfAbsent(guard, OptionalLong.of(sent));
	}

	synchronized void add(ManagedLease lease, FencingGuard guard) {
		of(lease).put(guard, OptionalLong.empty());
	}

	synchronized boolean contains(ManagedLease lease, FencingGuard guard) {
		return OptionalLong.empty().equals(of(lease).get(guard));
	}

	/** As {@link org.lockspring.transaction.internal.Claimant#uncommittedSince}. */
	synchronized OptionalLong uncommittedSince(ManagedLease lease, FencingGuard guard) {
		return of(lease).getOrDefault(guard, OptionalLong.empty());
	}

	private Map<FencingGuard, OptionalLong> of(ManagedLease lease) {
		return this.guards.computeIfAbsent(lease.acquisition(), (absent) -> new HashMap<>(2));
	}

}
