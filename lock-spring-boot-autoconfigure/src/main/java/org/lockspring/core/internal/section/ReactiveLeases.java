package org.lockspring.core.internal.section;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.core.internal.lease.HeldLease;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * The leases of one chain, as its context carries them.
 *
 * @param leases the leases, innermost first
 */
public record ReactiveLeases(List<LockLease> leases) {

	/** The key of the list in the context of a chain. */
	static final Object KEY = ReactiveLeases.class;

	/**
	 * Return what a new subscription finds: the leases of the chain around it, and those
	 * of the thread that subscribes.
	 */
	public static ReactiveLeases of(ContextView context) {
		Set<LockLease> leases = new LinkedHashSet<>(context.<List<LockLease>>getOrDefault(KEY, List.of()));
		leases.addAll(CurrentLock.leases());
		// A chain may outlive the one around it
		leases.removeIf((lease) -> lease instanceof HeldLease held && held.isClosed());
		return new ReactiveLeases(List.copyOf(leases));
	}

	/**
	 * Return a context with further leases.
	 * @param added the leases, innermost last
	 */
	public Context in(Context context, List<LockLease> added) {
		List<LockLease> inner = new ArrayList<>(added);
		Collections.reverse(inner);
		inner.addAll(this.leases);
		return context.put(KEY, List.copyOf(inner));
	}

	/** Run with these leases bound to the thread. */
	public <T extends @Nullable Object> T with(Supplier<T> action) {
		List<CurrentLock.Scope> scopes = new ArrayList<>(this.leases.size());
		for (int i = this.leases.size() - 1; i >= 0; i--) {
			scopes.add(CurrentLock.bind(this.leases.get(i)));
		}
		try {
			return action.get();
		}
		finally {
			scopes.forEach(CurrentLock.Scope::close);
		}
	}

}
