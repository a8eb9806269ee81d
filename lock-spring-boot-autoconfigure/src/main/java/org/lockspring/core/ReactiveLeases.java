package org.lockspring.core;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * The leases of one chain, as its context carries them.
 *
 * @param leases the leases, innermost first
 */
record ReactiveLeases(List<LockLease> leases) {

	/** The key of the list in the context of a chain. */
	static final Object KEY = ReactiveLeases.class;

	/**
	 * Return what a new subscription finds: the leases of the chain around it, and those
	 * of the thread that subscribes.
	 */
	static ReactiveLeases of(ContextView context) {
		List<LockLease> leases = new ArrayList<>(context.getOrDefault(KEY, List.of()));
		for (LockLease lease : CurrentLock.leases()) {
			if (!leases.contains(lease)) {
				leases.add(lease);
			}
		}
		// A chain may outlive the one around it
		leases.removeIf((lease) -> lease instanceof HeldLease held && held.isClosed());
		return new ReactiveLeases(leases);
	}

	Context in(Context context, LockLease lease) {
		List<LockLease> inner = new ArrayList<>(this.leases);
		inner.add(0, lease);
		return context.put(KEY, List.copyOf(inner));
	}

	/** Run with these leases bound to the thread. */
	<T extends @Nullable Object> T with(Supplier<T> action) {
		List<CurrentLock.Scope> scopes = new ArrayList<>(this.leases.size());
		for (int i = this.leases.size() - 1; i >= 0; i--) {
			scopes.add(0, CurrentLock.bind(this.leases.get(i)));
		}
		try {
			return action.get();
		}
		finally {
			scopes.forEach(CurrentLock.Scope::close);
		}
	}

}
