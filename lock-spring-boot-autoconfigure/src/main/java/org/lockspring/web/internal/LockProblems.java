package org.lockspring.web.internal;

import java.util.Objects;
import java.util.function.Function;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockUnavailableException;
import org.lockspring.RetryableLockFailures;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.fencing.internal.TransactionConflict;
import org.lockspring.internal.report.AlreadyLogged;

import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;

/**
 * The problem details of calls that a lock has refused. Their texts are constant or the
 * application's own, because the message of an exception names keys, tokens and hosts.
 */
final class LockProblems {

	private static final Log logger = LogFactory.getLog("org.lockspring.web.LockProblems");

	private LockProblems() {
	}

	/**
	 * Return the problem of a failure; {@code null} if it remains an internal error.
	 * @param messages translates a message code; returns {@code null} for any other text
	 */
	static @Nullable ProblemDetail of(Throwable failure, ResponseRules rules,
			Function<String, @Nullable String> messages) {
		RuntimeException refusal = RetryableLockFailures.findRefusal(failure);
		String message = (refusal instanceof LockNotAcquiredException busy) ? busy.getBusyMessage() : null;
		if (message != null) {
			return BusyProblem.of(Objects.requireNonNullElse(messages.apply(message), message));
		}
		if (refusal == null) {
			return null;
		}
		if (refusal instanceof LockNotAcquiredException) {
			return BusyProblem.of("Another operation is using the resource.");
		}
		if (refusal instanceof WorkAlreadyDoneException) {
			return problem(HttpStatus.CONFLICT, "Already done", "The operation has already run, or is not due.");
		}
		if (refusal instanceof TransactionConflict) {
			return problem(HttpStatus.CONFLICT, "Resource changed", "Another operation has changed the resource.");
		}
		// Only the failure of another thread comes in a wrapper
		if (!rules.allowsRetry(refusal.equals(failure))) {
			return null;
		}
		if (refusal instanceof LockUnavailableException) {
			return problem(HttpStatus.SERVICE_UNAVAILABLE, "Lock unavailable",
					"The resource cannot be locked at the moment.");
		}
		// Not 409, which tells the sender of a fencing token that it has lost its own
		// lock
		return problem(HttpStatus.SERVICE_UNAVAILABLE, "Lock lost",
				"The server lost its lock on the resource before it could commit.");
	}

	/** Return whether the problem is the body, and not the application's error page. */
	static boolean isBody(Throwable failure, ResponseRules rules) {
		return rules.problemDetails()
				|| (RetryableLockFailures.findRefusal(failure) instanceof LockNotAcquiredException busy
						&& busy.getBusyMessage() != null);
	}

	private static ProblemDetail problem(HttpStatus status, String title, String detail) {
		ProblemDetail problem = ProblemDetail.forStatusAndDetail(status, detail);
		problem.setTitle(title);
		return problem;
	}

	/** Log a failure, which the server no longer sees once it is answered. */
	static void log(String method, String path, ProblemDetail problem, Throwable failure) {
		String message = "%s %s gets status %d: %s".formatted(method, path, problem.getStatus(), problem.getTitle());
		if (HttpStatus.valueOf(problem.getStatus()).is5xxServerError() && !AlreadyLogged.marks(failure)) {
			logger.error(message, failure);
		}
		else {
			logger.debug(message, failure);
		}
	}

}
