package org.lockspring.annotation.internal.call;

import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;

import org.aopalliance.intercept.MethodInvocation;
import org.lockspring.LockKeyException;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.PlannedLock;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.aop.ProxyMethodInvocation;

/**
 * Refuses a key whose bean gives another answer behind the application's advice. An
 * aspect that chooses the tenant runs inside the lock, so the method would work for one
 * tenant under the lock of another.
 * <p>
 * A date changes without any aspect. A change therefore does not count if it happens
 * during the wait for the lock, or while the clock passes a full minute.
 */
final class ChangedKeyCheck {

	private static final String ATTRIBUTE = ChangedKeyCheck.class.getName();

	private final LockedMethod method;

	private final Reporter reporter;

	private final InstantSource clock;

	private volatile Reading last;

	/**
	 * Create the check of one call.
	 * @param locks the locks that the call acquires
	 */
	ChangedKeyCheck(LockedMethod method, List<PlannedLock> locks, Reporter reporter) {
		this(method, locks, reporter, InstantSource.system());
	}

	ChangedKeyCheck(LockedMethod method, List<PlannedLock> locks, Reporter reporter, InstantSource clock) {
		this.method = method;
		this.reporter = reporter;
		this.clock = clock;
		this.last = new Reading(minute(), keys(locks));
	}

	void attachTo(ProxyMethodInvocation invocation) {
		invocation.setUserAttribute(ATTRIBUTE, this);
	}

	/** Note that a call has ended a wait for its locks. */
	static void acquired(MethodInvocation invocation) {
		if (invocation instanceof ProxyMethodInvocation call
				&& call.getUserAttribute(ATTRIBUTE) instanceof ChangedKeyCheck check) {
			check.last = check.read(call);
		}
	}

	/** Check a call that has passed advice. */
	static void reached(ProxyMethodInvocation invocation) {
		if (invocation.getUserAttribute(ATTRIBUTE) instanceof ChangedKeyCheck check) {
			check.compare(invocation);
		}
	}

	private void compare(MethodInvocation invocation) {
		Reading before = this.last;
		Reading now = read(invocation);
		if (!now.keys().equals(before.keys()) && minute().equals(before.minute())) {
			this.reporter.refuse(Risk.CHANGED_KEY, this.method + " key",
					"its value has changed between the lock and the method, as if an aspect had chosen another "
							+ "tenant, so the call holds the wrong lock",
					"Build the key from the argument that the aspect uses, or choose the tenant before the call");
		}
		this.last = now;
	}

	private Reading read(MethodInvocation invocation) {
		Instant minute = minute();
		try {
			return new Reading(minute, keys(this.method.locks(invocation.getThis(), invocation.getArguments())));
		}
		catch (LockKeyException ex) {
			return new Reading(minute, List.of());
		}
	}

	private Instant minute() {
		return this.clock.instant().truncatedTo(ChronoUnit.MINUTES);
	}

	private static List<String> keys(List<PlannedLock> locks) {
		return locks.stream().map((lock) -> lock.request().key()).toList();
	}

	private record Reading(Instant minute, List<String> keys) {

	}

}
