package org.lockspring.web.internal;

import org.lockspring.internal.RequestCommits;

import org.springframework.util.ClassUtils;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;

/** Tells whether the calling thread handles a servlet request. */
public final class CurrentRequest {

	private static final boolean WEB = ClassUtils.isPresent(
			"org.springframework.web.context.request.RequestContextHolder", CurrentRequest.class.getClassLoader());

	private CurrentRequest() {
	}

	public static boolean exists() {
		return RequestCommits.find() != null || (WEB && isBound());
	}

	/** Spring binds a mock to the thread of each test of a web application. */
	private static boolean isBound() {
		RequestAttributes attributes = RequestContextHolder.getRequestAttributes();
		Object request = (attributes != null) ? attributes.resolveReference(RequestAttributes.REFERENCE_REQUEST) : null;
		return request != null && !request.getClass().getName().startsWith("org.springframework.mock.");
	}

}
