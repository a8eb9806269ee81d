package org.lockspring.web.internal;

import java.util.Objects;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.RetryableLockFailures;

import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;
import org.springframework.web.ErrorResponse;

/**
 * A refusal with a message for the end user, as the application's exception handlers get
 * it. Many of them show the text of an exception, or that of its cause, so it has only
 * the translated message, and no cause.
 */
final class BusyResponseException extends LockNotAcquiredException implements ErrorResponse {

	private final ProblemDetail body;

	private BusyResponseException(LockNotAcquiredException busy, String message, String translated) {
		super(translated, busy.getKey(), busy.getHolder(), message);
		this.body = BusyProblem.of(translated);
		setStackTrace(busy.getStackTrace());
	}

	/**
	 * Return the exception for a failure; {@code null} unless a lock with a message has
	 * refused the call.
	 * @param messages translates a message code; returns {@code null} for any other text
	 */
	static @Nullable BusyResponseException of(Throwable failure, Function<String, @Nullable String> messages) {
		if (!(RetryableLockFailures.findRefusal(failure) instanceof LockNotAcquiredException busy)
				|| busy.getBusyMessage() == null) {
			return null;
		}
		String message = busy.getBusyMessage();
		// A subclass of the application may have handlers of its own
		return (busy.getClass() != LockNotAcquiredException.class) ? null : new BusyResponseException(busy, message,
				Objects.requireNonNullElse(messages.apply(message), message));
	}

	@Override
	public HttpStatusCode getStatusCode() {
		return HttpStatus.CONFLICT;
	}

	@Override
	public ProblemDetail getBody() {
		return this.body;
	}

	/** Return the text of the type that applications know. */
	@Override
	@SuppressWarnings("OverrideThrowableToString") // it is about the type, not the
													// message
	public String toString() {
		return LockNotAcquiredException.class.getName() + ": " + getMessage();
	}

}
