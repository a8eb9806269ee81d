package org.lockspring.annotation.internal.call;

import java.util.List;

import org.aopalliance.intercept.MethodInvocation;
import org.lockspring.CurrentLock;
import org.lockspring.LockRequest;
import org.lockspring.internal.ManagedLease;

import org.springframework.aop.ProxyMethodInvocation;

/** Tells whether a call has come through the advice between its lock and its method. */
final class MethodStart {

	private static final String ATTRIBUTE = MethodStart.class.getName();

	/** For a call that no advice can deny. */
	private static final MethodStart CERTAIN = new MethodStart(true);

	private volatile boolean started;

	private MethodStart(boolean started) {
		this.started = started;
	}

	/** Begin to watch a call. */
	static MethodStart begin(MethodInvocation invocation, CallPath path) {
		if (path.start() == null) {
			return CERTAIN;
		}
		ProxyMethodInvocation call = (ProxyMethodInvocation) invocation;
		// Concurrent subscriptions share the attributes of their invocation
		if (path.subscription() != null && call.getUserAttribute(ATTRIBUTE) instanceof MethodStart shared) {
			return shared;
		}
		MethodStart start = new MethodStart(false);
		call.setUserAttribute(ATTRIBUTE, start);
		return start;
	}

	/** Note that a call has passed its last advice. */
	static void reached(ProxyMethodInvocation invocation) {
		if (invocation.getUserAttribute(ATTRIBUTE) instanceof MethodStart start) {
			start.started = true;
		}
	}

	boolean hasStarted() {
		return this.started;
	}

	/**
	 * Called inside the critical section.
	 * @return to run at its end, on any thread: gives up the minHold of a denied call
	 */
	Runnable watch(List<LockRequest> requests) {
		if (this.started) {
			return () -> {
			};
		}
		List<ManagedLease> leases = requests.stream()
			.map(LockRequest::key)
			.distinct()
			.flatMap((key) -> CurrentLock.leases(key).stream().limit(1))
			.map(ManagedLease::of)
			.toList();
		return () -> {
			if (!this.started) {
				leases.forEach(ManagedLease::withdrawUse);
			}
		};
	}

}
