package org.lockspring.internal.submission;

import java.io.IOException;
import java.security.Principal;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.Part;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockKeyException;

import org.springframework.util.StringUtils;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.context.request.WebRequest;
import org.springframework.web.multipart.MultipartRequest;

/** A request of Spring MVC. Only for its own thread. */
record ServletSentRequest(HttpServletRequest request, @Nullable HttpServletResponse response) implements SentRequest {

	static @Nullable SentRequest current() {
		return (RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes attributes)
				? new ServletSentRequest(attributes.getRequest(), attributes.getResponse()) : null;
	}

	@Override
	public String route() {
		return this.request.getMethod() + " " + this.request.getRequestURI();
	}

	@Override
	public Map<String, String> headers() {
		Map<String, String> headers = new HashMap<>();
		Collections.list(this.request.getHeaderNames())
			.forEach((name) -> headers.put(name.toLowerCase(Locale.ROOT), this.request.getHeader(name)));
		return headers;
	}

	@Override
	public Map<String, String> cookies() {
		Map<String, String> cookies = new HashMap<>();
		for (Cookie cookie : Objects.requireNonNullElse(this.request.getCookies(), new Cookie[0])) {
			cookies.put(cookie.getName(), cookie.getValue());
		}
		// The application may have renamed its cookie
		if (this.request.getRequestedSessionId() != null) {
			cookies.put("session", this.request.getRequestedSessionId());
		}
		return cookies;
	}

	@Override
	public @Nullable String query() {
		return this.request.getQueryString();
	}

	@Override
	public @Nullable String principal() {
		Principal principal = this.request.getUserPrincipal();
		return (principal != null) ? principal.getName() : null;
	}

	@Override
	public String address() {
		return this.request.getRemoteAddr();
	}

	@Override
	public Object parameters() {
		try {
			boolean parts = StringUtils.startsWithIgnoreCase(this.request.getContentType(), "multipart/");
			return List.of(this.request.getParameterMap(), parts ? this.request.getParts() : List.of());
		}
		catch (IOException | ServletException ex) {
			throw new LockKeyException("the parts of the request cannot be read", ex);
		}
	}

	@Override
	public boolean readsForm(String contentType) {
		return contentType.startsWith("multipart/") || contentType.startsWith(Submission.FORM);
	}

	@Override
	public boolean isRequest(@Nullable Object argument) {
		return argument instanceof ServletRequest || argument instanceof WebRequest
				|| argument instanceof MultipartRequest;
	}

	@Override
	public boolean isOfTheServer(@Nullable Object argument) {
		return argument instanceof ServletResponse || argument instanceof HttpSession;
	}

	@Override
	public Object comparable(Object value) {
		return (value instanceof Part part)
				? new ValueDigest.Upload(part.getName() + "/" + part.getSubmittedFileName(), part::getInputStream)
				: value;
	}

	@Override
	public boolean hasErrorStatus() {
		return this.response != null && this.response.getStatus() >= 400;
	}

}
