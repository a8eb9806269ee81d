package org.lockspring.annotation.internal.call;

import java.util.List;

import org.lockspring.LockKeyException;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.PlannedLock;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.aop.ProxyMethodInvocation;

/**
 * Reports a key whose bean gives another answer behind the application's advice. An
 * aspect that chooses the tenant runs inside the lock, so the method would work for one
 * tenant under the lock of another.
 *
 * @param locks the locks that the call acquires
 */
record ChangedKeyCheck(LockedMethod method, List<PlannedLock> locks, Reporter reporter) {

	private static final String ATTRIBUTE = ChangedKeyCheck.class.getName();

	void attachTo(ProxyMethodInvocation invocation) {
		invocation.setUserAttribute(ATTRIBUTE, this);
	}

	/** Check a call that has passed its last advice. */
	static void reached(ProxyMethodInvocation invocation) {
		if (invocation.getUserAttribute(ATTRIBUTE) instanceof ChangedKeyCheck check && check.hasChanged(invocation)) {
			check.reporter.refuse(Risk.CHANGED_KEY, check.method + " key",
					"its value has changed between the lock and the method, as if an aspect had chosen another "
							+ "tenant, so the call holds the wrong lock",
					"Build the key from the argument that the aspect uses, or choose the tenant before the call");
		}
	}

	private boolean hasChanged(ProxyMethodInvocation invocation) {
		try {
			return !keys(this.locks).equals(keys(this.method.locks(invocation.getThis(), invocation.getArguments())));
		}
		catch (LockKeyException ex) {
			return true;
		}
	}

	private static List<String> keys(List<PlannedLock> locks) {
		return locks.stream().map((lock) -> lock.request().key()).toList();
	}

}
