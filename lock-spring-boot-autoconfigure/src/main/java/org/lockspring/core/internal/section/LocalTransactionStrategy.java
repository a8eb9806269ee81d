package org.lockspring.core.internal.section;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockCallback;
import org.lockspring.core.internal.hook.LocalTransactions;

/**
 * For the 'transaction' backend while locks are disabled: the locks are leases in memory,
 * but their code still gets the transaction that the backend would begin.
 */
public record LocalTransactionStrategy(LeaseStrategy leases, LocalTransactions transactions) implements LockStrategy {

	@Override
	public <T extends @Nullable Object, E extends Throwable> T execute(List<LockRequest> requests,
			LockCallback<T, E> callback) throws E {
		// The backend begins no transaction for a call that only re-enters
		if (requests.stream()
			.allMatch((request) -> request.mode() != LockMode.CORRECTNESS || CurrentLock.isHeld(request.key()))) {
			return this.leases.execute(requests, callback);
		}
		LockedSection section = this.leases.open(requests, callback);
		section.use();
		T result = section.<T, E>call((lease) -> inTransaction(callback, lease, requests.get(0)));
		section.leave(null);
		return result;
	}

	@SuppressWarnings("unchecked") // the callback throws nothing but E
	private <T extends @Nullable Object, E extends Throwable> T inTransaction(LockCallback<T, E> callback,
			LockLease lease, LockRequest request) throws E {
		MethodCallback<T, E> call = (callback instanceof MethodCallback<T, E> method) ? method : null;
		try {
			return this.transactions.run((call != null) ? call.method() : null, (call != null) ? call.type() : null,
					() -> ResultCheck.inside(lease, this.leases.reporter())
						.requireComplete(callback.doWithLock(lease), request));
		}
		catch (Throwable ex) {
			throw (E) ex;
		}
	}

}
