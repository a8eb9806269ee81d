package org.lockspring.core.internal.section;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.hook.Admission;
import org.lockspring.core.internal.lease.HeldLease;

/**
 * Passes the leases of a failed attempt on to the next attempt of the same call. If they
 * were released, {@code minHold} would lock out the retry. Supports the annotations, and
 * is not intended for applications.
 *
 * @since 0.1.0
 */
public final class RetriedCall {

	private List<HeldLease> kept = List.of();

	private boolean ended;

	/** Lets a blocking attempt re-enter the kept leases. */
	private final List<CurrentLock.Scope> bindings = new ArrayList<>();

	/** Create a call that has made no attempt. */
	public RetriedCall() {
	}

	/**
	 * Prepare an attempt, which this thread must execute next.
	 * @param requests the locks of the attempt
	 * @param callback the critical section
	 * @param <T> the type of its result
	 * @return the callback to execute with these requests
	 */
	public <T extends @Nullable Object> MethodCallback<T, Throwable> attempt(List<LockRequest> requests,
			MethodCallback<T, Throwable> callback) {
		unbind();
		List<HeldLease> resumed = resume();
		HeldLease.entering(resumed);
		resumed.forEach((lease) -> this.bindings.add(CurrentLock.bind(lease)));
		return new MethodCallback<>() {

			@Override
			public T doWithLock(LockLease lease) throws Throwable {
				unbind();
				List<HeldLease> leases = begin(requests);
				try {
					return callback.doWithLock(lease);
				}
				catch (Throwable ex) {
					keep(leases);
					throw ex;
				}
			}

			@Override
			public boolean hasSeparateWaitTimes() {
				return callback.hasSeparateWaitTimes();
			}

			@Override
			public Admission admission() {
				return callback.admission();
			}

			@Override
			public Method method() {
				return callback.method();
			}

			@Override
			public Class<?> type() {
				return callback.type();
			}

		};
	}

	private void unbind() {
		this.bindings.forEach(CurrentLock.Scope::close);
		this.bindings.clear();
	}

	/**
	 * Return the leases for the next attempt. It acquires the others anew, because it
	 * could not commit with them.
	 */
	List<HeldLease> resume() {
		List<HeldLease> usable = new ArrayList<>();
		for (HeldLease lease : take()) {
			if (lease.isUsable()) {
				usable.add(lease);
			}
			else {
				lease.leaveNowWithoutMinHold();
			}
		}
		if (!put(usable)) {
			usable.forEach(HeldLease::leaveNowWithoutWaiting);
			return List.of();
		}
		return usable;
	}

	/**
	 * Leave the kept leases to an attempt that has entered its critical section, so that
	 * it ends them as if it had acquired them.
	 * @return the leases of the attempt
	 */
	List<HeldLease> begin(List<LockRequest> requests) {
		List<HeldLease> leases = requests.stream()
			.flatMap((request) -> CurrentLock.leases(request.key()).stream().limit(1))
			.filter(HeldLease.class::isInstance)
			.map(HeldLease.class::cast)
			.toList();
		for (HeldLease lease : take()) {
			if (leases.contains(lease)) {
				lease.restart();
			}
			lease.leaveNowWithoutWaiting();
		}
		return leases;
	}

	/** Keep the leases that a failed attempt is about to release. */
	synchronized void keep(List<HeldLease> leases) {
		List<HeldLease> all = new ArrayList<>(this.kept);
		for (HeldLease lease : leases) {
			if (!this.ended && lease.retain()) {
				all.add(lease);
			}
		}
		this.kept = all;
	}

	private synchronized List<HeldLease> take() {
		List<HeldLease> leases = this.kept;
		this.kept = List.of();
		return leases;
	}

	private synchronized boolean put(List<HeldLease> leases) {
		this.kept = this.ended ? List.of() : leases;
		return !this.ended;
	}

	/** Return the leases that no attempt will use, and keep no others. */
	synchronized List<HeldLease> finish() {
		this.ended = true;
		return take();
	}

	/**
	 * End the call, on the thread of its attempts. The locks of a last attempt that has
	 * failed stay held for their {@code minHold}.
	 */
	public void end() {
		unbind();
		finish().forEach(HeldLease::leaveUnlessKept);
	}

}
