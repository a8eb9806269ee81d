package org.lockspring.core.internal.section;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockCallback;
import org.lockspring.core.internal.hook.LocalTransactions;

/** A callback in the transaction that the disabled 'transaction' backend would begin. */
public record LocalCallback<T extends @Nullable Object, E extends Throwable>(LocalTransactions transactions,
		LockCallback<T, E> callback) implements LockCallback<T, E> {

	/** Return whether that backend would acquire a lock, and not only re-enter. */
	public static boolean isNeeded(List<LockRequest> requests) {
		return requests.stream()
			.anyMatch((request) -> request.mode() == LockMode.CORRECTNESS && !CurrentLock.isHeld(request.key()));
	}

	@Override
	@SuppressWarnings("unchecked") // the callback throws nothing but E
	public T doWithLock(LockLease lease) throws E {
		MethodCallback<T, E> call = (this.callback instanceof MethodCallback<T, E> method) ? method : null;
		try {
			return this.transactions.run((call != null) ? call.method() : null, (call != null) ? call.type() : null,
					() -> this.callback.doWithLock(lease));
		}
		catch (Throwable ex) {
			throw (E) ex;
		}
	}

}
