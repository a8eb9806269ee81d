package org.lockspring.web.internal;

import java.util.Locale;

import org.lockspring.SenderLockException;
import org.lockspring.fencing.StaleFencingTokenException;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/**
 * Answers a request that is refused because of its fencing tokens, in Spring MVC and
 * WebFlux. The application can answer with an advice of its own that has a higher
 * precedence.
 *
 * @since 0.1.0
 */
@RestControllerAdvice
@Order(FencedRequests.ORDER)
public final class FencedRequests implements AopInfrastructureBean {

	/**
	 * The order of the answers. Applications often have an advice for all exceptions,
	 * which would hide from the client that it has lost its lock.
	 */
	public static final int ORDER = Ordered.HIGHEST_PRECEDENCE + 1000;

	@ExceptionHandler
	ProblemDetail refused(SenderLockException ex) {
		HttpStatus status = switch (ex.getReason()) {
			case MISSING -> HttpStatus.PRECONDITION_REQUIRED;
			case MALFORMED -> HttpStatus.BAD_REQUEST;
			case STALE -> HttpStatus.CONFLICT;
		};
		ProblemDetail problem = ProblemDetail.forStatusAndDetail(status, ex.getMessage());
		problem.setTitle("Fencing token " + ex.getReason().name().toLowerCase(Locale.ROOT));
		problem.setProperty("resource", ex.getResource());
		if (ex.getCause() instanceof StaleFencingTokenException stale) {
			// JavaScript rounds large numbers
			problem.setProperty("presentedToken", stale.getPresented().toString());
			problem.setProperty("newestToken", stale.getNewest().toString());
		}
		return problem;
	}

}
