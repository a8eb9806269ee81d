package org.lockspring.core.internal.section;

import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LocalLock;
import org.lockspring.core.LockCallback;
import org.lockspring.core.internal.hook.Admission;

/**
 * For the 'transaction' backend: locks for CORRECTNESS belong to a transaction, which
 * runs inside the call's leases.
 */
public record TransactionStrategy(Sections sections, DefaultWaits waits, LeaseStrategy leases,
		TransactionSections transactions) implements LockStrategy {

	@Override
	public <T extends @Nullable Object, E extends Throwable> T execute(List<LockRequest> requests,
			LockCallback<T, E> callback) throws E {
		List<LockRequest> outer = inMode(requests, LockMode.EFFICIENCY);
		if (outer.size() == requests.size()) {
			return this.leases.execute(requests, callback);
		}
		SectionRequest.check(requests, this.sections.engine().settings().limits());
		List<LockRequest> inner = this.waits.apply(inMode(requests, LockMode.CORRECTNESS), callback);
		inner.forEach((request) -> this.sections.prepare(request, Admission.PLAIN));
		if (outer.isEmpty()) {
			return this.transactions.execute(inner, callback, this.leases.reporter(), () -> {
			});
		}
		LockedSection section = this.leases.open(outer, callback);
		return this.leases.results(section, outer)
			.leaveAfterValue(section
				.call((lease) -> this.transactions.execute(inner, callback, this.leases.reporter(), section::use)));
	}

	private static List<LockRequest> inMode(List<LockRequest> requests, LockMode mode) {
		return requests.stream().filter((request) -> request.mode() == mode).toList();
	}

	@Override
	public Stream<LocalLock> waiters() {
		return this.transactions.waiters();
	}

	@Override
	public void requireVisibleHolders(String key) {
		throw new UnsupportedOperationException(("Cannot tell whether %s is locked: lock.correctness.backend is "
				+ "'transaction', and no query shows the lock of a transaction. For a lock in EFFICIENCY, use "
				+ "availablePermits(key, 1)")
			.formatted(LockRequest.describe(key)));
	}

}
