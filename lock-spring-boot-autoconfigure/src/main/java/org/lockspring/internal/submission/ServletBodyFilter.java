package org.lockspring.internal.submission;

import java.io.IOException;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.core.Ordered;
import org.springframework.util.StringUtils;

/**
 * Lets {@code @RejectDuplicates} see the bodies of requests. It is the first filter, so
 * that the application's own wrappers stay the outer ones, to which its code may cast.
 */
public final class ServletBodyFilter implements Filter, Ordered, AopInfrastructureBean {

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
	public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
			throws IOException, ServletException {
		boolean digested = this.rules.hasGuards() && request instanceof HttpServletRequest http
				&& BodyDigest.mayHaveBody(http.getMethod(), http.getContentLengthLong())
				&& !StringUtils.startsWithIgnoreCase(request.getContentType(), SentRequest.MULTIPART);
		chain.doFilter(digested ? new DigestedRequest((HttpServletRequest) request, response, this.rules) : request,
				response);
	}

}
