package org.lockspring.transaction.internal.fence;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

import org.lockspring.fencing.FencingGuard;
import org.lockspring.internal.ManagedLease;

/**
 * The guards at which the token of an acquisition is known to be committed, so that no
 * rollback lets an older holder in. Thread-safe.
 */
final class CommittedTokens {

	private final Map<ManagedLease, Set<FencingGuard>> guards = new WeakHashMap<>();

	synchronized void add(ManagedLease lease, FencingGuard guard) {
		this.guards.computeIfAbsent(lease.acquisition(), (absent) -> new HashSet<>(2)).add(guard);
	}

	synchronized boolean contains(ManagedLease lease, FencingGuard guard) {
		return this.guards.getOrDefault(lease.acquisition(), Set.of()).contains(guard);
	}

}
