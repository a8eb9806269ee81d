package org.lockspring.core.internal.section;

import java.util.List;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.hook.SubmissionRequests;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.core.internal.lease.TokenUse;
import org.lockspring.internal.report.LazyResults;
import org.lockspring.internal.report.Reporter;

/**
 * Refuses the result of a critical section if its work would outlive the lock. Code that
 * begins a transaction inside the lock checks there too, so that nothing is committed.
 *
 * @param keepsLock whether an outer call or the caller's transaction keeps the lock
 */
public record ResultCheck(Reporter reporter, BooleanSupplier keepsLock) {

	/**
	 * Return the early check of code that runs under a lease. In doubt, it leaves lazy
	 * elements to the check at the end of the critical section.
	 */
	public static ResultCheck inside(@Nullable LockLease lease, Reporter reporter) {
		return new ResultCheck(reporter, () -> !(lease instanceof HeldLease held) || held.hasOtherUsers());
	}

	/** As {@link #check}, for code that has only the lease of its callback. */
	public static <T extends @Nullable Object> T under(LockLease lease, T result, LockRequest request) {
		return (lease instanceof HeldLease held) ? inside(held, held.reporter()).check(result, request) : result;
	}

	/** Check a result whose lock can wait for futures. */
	public <T extends @Nullable Object> T check(T result, LockRequest request) {
		var unused = futuresOf(result, request);
		return result;
	}

	/** Check a result whose work has to end before its transaction does. */
	public <T extends @Nullable Object> T requireComplete(T result, LockRequest request) {
		var unused = inspect(result, request, false);
		return result;
	}

	/** Check a result, and return its unfinished futures. */
	List<Object> futuresOf(@Nullable Object result, LockRequest request) {
		return inspect(result, request, true);
	}

	private List<Object> inspect(@Nullable Object result, LockRequest request, boolean awaitsFutures) {
		// The lock of a submission protects no data
		return (result == null || SubmissionRequests.contains(request)) ? List.of() : LazyResults
			.checkValue(TokenUse.origin(request), request.key(), result, awaitsFutures, this.keepsLock, this.reporter);
	}

}
