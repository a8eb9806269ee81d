package org.lockspring.web.internal.submission;

import java.io.IOException;

import jakarta.servlet.DispatcherType;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.core.Ordered;
import org.springframework.util.StringUtils;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Lets {@code @RejectDuplicates} see the bodies of requests. It is the first filter, so
 * that the application's own wrappers stay the outer ones, to which its code may cast.
 * <p>
 * An error page starts again from the container's request. Spring Boot registers a
 * {@link OncePerRequestFilter} for such dispatches too.
 */
public final class ServletBodyFilter extends OncePerRequestFilter implements Ordered, AopInfrastructureBean {

	private static final String DIGESTED = DigestedRequest.class.getName();

	private final SubmissionRules rules;

	/** Create the filter. */
	public ServletBodyFilter(SubmissionRules rules) {
		this.rules = rules;
	}

	@Override
	public int getOrder() {
		return HIGHEST_PRECEDENCE;
	}

	@Override
	protected boolean shouldNotFilter(HttpServletRequest request) {
		return !this.rules.hasGuards();
	}

	@Override
	protected boolean shouldNotFilterAsyncDispatch() {
		return false;
	}

	@Override
	protected boolean shouldNotFilterErrorDispatch() {
		return false;
	}

	@Override
	protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
			throws IOException, ServletException {
		chain.doFilter(wrap(request, response), response);
	}

	private HttpServletRequest wrap(HttpServletRequest request, HttpServletResponse response) {
		if (request.getDispatcherType() != DispatcherType.REQUEST) {
			return (request.getAttribute(DIGESTED) instanceof DigestedRequest first) ? first.addFormTo(request)
					: request;
		}
		if (!BodyDigest.mayHaveBody(request.getMethod(), request.getContentLengthLong())
				|| StringUtils.startsWithIgnoreCase(request.getContentType(), SentRequest.MULTIPART)) {
			return request;
		}
		DigestedRequest digested = new DigestedRequest(request, response, this.rules);
		if (ServletSentRequest.isPostedForm(request)) {
			request.setAttribute(DIGESTED, digested);
		}
		return digested;
	}

}
