package org.lockspring.web.internal;

import jakarta.servlet.DispatcherType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.RequestCommits;

import org.springframework.web.servlet.AsyncHandlerInterceptor;

/**
 * Follows the commits of a request in Spring MVC. It is no filter, because filters keep
 * sessions in transactions, which a repeated request does not harm.
 */
public final class RequestCommitsInterceptor implements AsyncHandlerInterceptor {

	@Override
	public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
		if (request.getDispatcherType() == DispatcherType.REQUEST) {
			RequestCommits.bind();
		}
		return true;
	}

	@Override
	public void afterConcurrentHandlingStarted(HttpServletRequest request, HttpServletResponse response,
			Object handler) {
		RequestCommits.unbind();
	}

	@Override
	public void afterCompletion(HttpServletRequest request, HttpServletResponse response, Object handler,
			@Nullable Exception ex) {
		if (request.getDispatcherType() == DispatcherType.REQUEST) {
			RequestCommits.unbind();
		}
	}

}
