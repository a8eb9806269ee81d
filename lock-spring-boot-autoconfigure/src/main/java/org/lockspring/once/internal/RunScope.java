package org.lockspring.once.internal;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.TransactionLocks.Call;
import org.lockspring.once.RunPeriod;

/**
 * The state of the {@code once} methods on a thread. A nested call inherits the part that
 * it does not replace.
 *
 * @param period the period that the innermost periodic method serves
 * @param method names the innermost method whose success will record its work as done
 * @param call that method
 */
public record RunScope(@Nullable RunPeriod period, @Nullable Object method, @Nullable Call call) {

	private static final RunScope NONE = new RunScope(null, null, null);

	private static final ThreadLocal<@Nullable RunScope> current = new ThreadLocal<>();

	public static RunScope current() {
		RunScope scope = current.get();
		return (scope != null) ? scope : NONE;
	}

	RunScope withPeriod(RunPeriod period) {
		return new RunScope(period, this.method, this.call);
	}

	public RunScope withMethod(Object method, Call call) {
		return new RunScope(this.period, method, call);
	}

	/** Make this the scope of the thread. The caller must restore the outer one. */
	public void bind() {
		if (this.period != null || this.method != null) {
			current.set(this);
		}
		else {
			current.remove();
		}
	}

}
