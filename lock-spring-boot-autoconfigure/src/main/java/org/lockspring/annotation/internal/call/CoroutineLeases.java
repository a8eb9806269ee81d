package org.lockspring.annotation.internal.call;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

import kotlin.coroutines.AbstractCoroutineContextElement;
import kotlin.coroutines.Continuation;
import kotlin.coroutines.CoroutineContext;
import kotlinx.coroutines.ThreadContextElement;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;

/**
 * Binds the leases of a coroutine to the thread that currently runs it, so that the
 * transactions on that thread are fenced. The JVM loads this class only for a suspending
 * function, because coroutines are optional.
 */
final class CoroutineLeases extends AbstractCoroutineContextElement
		implements ThreadContextElement<List<CurrentLock.Scope>> {

	private static final CoroutineContext.Key<CoroutineLeases> KEY = new CoroutineContext.Key<>() {
	};

	private final List<LockLease> leases;

	private CoroutineLeases(List<LockLease> leases) {
		super(KEY);
		this.leases = leases;
	}

	/**
	 * Return the arguments of a suspending function, with the leases of this thread added
	 * to the context of its coroutine.
	 */
	@SuppressWarnings("unchecked")
	static @Nullable Object[] addTo(@Nullable Object[] args) {
		// A lease that was re-entered is bound several times
		List<LockLease> leases = CurrentLock.leases().stream().distinct().toList();
		@Nullable Object[] changed = args.clone();
		int last = args.length - 1;
		if (args[last] instanceof Continuation<?> continuation) {
			changed[last] = new LockedContinuation((Continuation<Object>) continuation,
					continuation.getContext().plus(new CoroutineLeases(leases)));
		}
		return changed;
	}

	@Override
	public List<CurrentLock.Scope> updateThreadContext(CoroutineContext context) {
		List<LockLease> missing = new ArrayList<>(this.leases);
		missing.removeIf((lease) -> CurrentLock.leases(lease.key()).contains(lease));
		Collections.reverse(missing); // the innermost lease is bound last
		return missing.stream().map(CurrentLock::bind).toList();
	}

	@Override
	public void restoreThreadContext(CoroutineContext context, List<CurrentLock.Scope> scopes) {
		scopes.forEach(CurrentLock.Scope::close);
	}

	private record LockedContinuation(Continuation<Object> caller,
			CoroutineContext getContext) implements Continuation<Object> {

		@Override
		public void resumeWith(Object result) {
			this.caller.resumeWith(result);
		}

	}

}
