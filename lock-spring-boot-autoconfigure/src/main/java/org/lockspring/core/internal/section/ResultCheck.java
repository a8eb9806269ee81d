package org.lockspring.core.internal.section;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.core.LockCallback;
import org.lockspring.core.internal.hook.SubmissionRequests;
import org.lockspring.core.internal.lease.TokenUse;
import org.lockspring.internal.report.LazyResults;
import org.lockspring.internal.report.Reporter;

import org.springframework.core.ResolvableType;

/** Reports the result of a critical section if its work may outlive the lock. */
public record ResultCheck(Reporter reporter) {

	public <T extends @Nullable Object> T check(T result, LockRequest request, LockCallback<?, ?> callback) {
		LazyResults
			.checkValue(TokenUse.origin(request), result,
					() -> (callback instanceof MethodCallback<?, ?> call)
							? ResolvableType.forMethodReturnType(call.method(), call.type()) : ResolvableType.NONE)
			// The lock of a submission protects no data
			.filter((report) -> !SubmissionRequests.contains(request))
			.ifPresent((report) -> this.reporter.report(report.underLock(request.key())));
		return result;
	}

}
