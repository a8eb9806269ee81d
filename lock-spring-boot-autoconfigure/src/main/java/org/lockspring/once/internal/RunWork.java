package org.lockspring.once.internal;

import java.util.List;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.TransactionLocks;
import org.lockspring.core.internal.section.MethodCallback;
import org.lockspring.fencing.FencingToken;
import org.lockspring.once.RunPeriod;

/**
 * The work of one run.
 *
 * @param period {@code null} for work that is done only once
 * @param outcomes receives the outcome of the run
 */
record RunWork<T extends @Nullable Object>(@Nullable RunPeriod period, MethodCallback<T, Throwable> callback,
		LockLease lease, Consumer<Outcome> outcomes) implements TransactionLocks.Section<T>, DeniableWork, CountedWork {

	@Override
	public T run(List<FencingToken> tokens) throws Throwable {
		RunScope outer = RunScope.current();
		if (this.period != null) {
			outer.withPeriod(this.period).bind();
		}
		try {
			return this.callback.doWithLock(this.lease);
		}
		finally {
			outer.bind();
		}
	}

	@Override
	public boolean hasStarted() {
		return !DeniableWork.isDenied(this.callback);
	}

	@Override
	public void ended(Outcome outcome) {
		this.outcomes.accept(outcome);
	}

}
