package org.lockspring.annotation;

import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockRun;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.core.MethodCallback;
import org.lockspring.internal.CurrentOnce;
import org.lockspring.internal.RepeatableWork;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.once.LockRuns;
import org.lockspring.once.OnceJob;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * Applies {@code once} to a call, before its lock and under it.
 */
final class OnceCalls {

	private final Supplier<LockRuns> runs;

	private final Reporter reporter;

	OnceCalls(BeanFactory beanFactory) {
		this.runs = SingletonSupplier.of(() -> beanFactory.getBean(LockRuns.class));
		this.reporter = Reporter.of(beanFactory);
	}

	/**
	 * Return whether a call may go on to its lock. One that is a little early waits here,
	 * where it holds neither the lock nor a connection.
	 * @throws InvalidLockDefinitionException if the method is disabled, and is not to be
	 * skipped
	 */
	boolean admit(LockedMethod method, PlannedLock lock) {
		PlannedOnce once = lock.once();
		if (once == null) {
			return true;
		}
		if (once.job() != null) {
			this.runs.get().awaitTick(once.job());
			return true;
		}
		if (lock.onBusy() == OnBusy.THROW) {
			throw method.refuse("it has not run, because once = \"-\" disables it",
					"Give 'once' a period, or skip such calls with onBusy = OnBusy.SKIP");
		}
		return false;
	}

	/** Run a method, unless its work is done. */
	@SuppressWarnings("NullAway") // it does not see that a callback may return null
	@Nullable Object execute(LockedMethod method, PlannedLock lock, LockLease lease,
			MethodCallback<@Nullable Object, Throwable> work, Function<LockRun, @Nullable Object> done)
			throws Throwable {
		OnceJob job = Objects.requireNonNull(Objects.requireNonNull(lock.once()).job());
		Object outer = CurrentOnce.method();
		CurrentOnce.set(job.repeatFailed() ? method : outer);
		try {
			Object result = this.runs.get().execute(lease, job, work, (run) -> {
				// A skipped call writes nothing, and must not be reported for an unused
				// token
				var unused = lease.fencingToken();
				return done.apply(run);
			});
			if (work instanceof RepeatableWork call && call.runs().size() > 1) {
				this.reporter.suspect(Risk.ONCE_IN_SEVERAL_DATABASES, method.toString(),
						"its advice calls it in several databases. If the work is done in one of them, that ends "
								+ "the advice, so a failed run in a later one is not repeated",
						"Loop over the tenants in the caller, and put the tenant into the key");
			}
			return result;
		}
		catch (WorkAlreadyDoneException inner) {
			// The method's own work is reported through 'done'
			this.reporter.report(Risk.INNER_DUPLICATE, method.toString(),
					"the WorkAlreadyDoneException of an inner call has ended it, so its own work has failed, and its "
							+ "caller can mistake that for completed work",
					"Catch the exception around the inner call, and continue or throw an exception of your own");
			throw new WorkAlreadyDoneException(lease.key(), inner);
		}
		finally {
			CurrentOnce.set(outer);
		}
	}

}
