package org.lockspring.internal.submission;

import java.security.Principal;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;

import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;

import org.springframework.util.StringUtils;

/**
 * Tells the senders of requests apart. Many applications authenticate without a
 * principal, by a header or a cookie of their own, which only its name reveals.
 */
final class Submitter {

	private static final Pattern CREDENTIAL = Pattern.compile("token|auth|sess");

	/** These narrow a sender down, but many may share them. */
	private static final Pattern HINT = Pattern.compile("user|key|tenant");

	/** These differ between two clicks. */
	private static final Pattern VARYING = Pattern.compile("[cx]srf|captcha|nonce|time|sign");

	private Submitter() {
	}

	static Map<String, String> of(HttpServletRequest request) {
		Map<String, String> sent = new TreeMap<>();
		Collections.list(request.getHeaderNames())
			.forEach((name) -> sent.put(name.toLowerCase(Locale.ROOT), request.getHeader(name)));
		Principal principal = request.getUserPrincipal();
		if (principal != null && StringUtils.hasText(principal.getName())) {
			sent.keySet().removeIf((name) -> !name.contains("tenant"));
			sent.put("principal", principal.getName());
			return sent;
		}
		for (Cookie cookie : Objects.requireNonNullElse(request.getCookies(), new Cookie[0])) {
			sent.put("cookie " + cookie.getName().toLowerCase(Locale.ROOT), cookie.getValue());
		}
		if (request.getRequestedSessionId() != null) {
			sent.put("session", request.getRequestedSessionId());
		}
		sent.keySet()
			.removeIf((name) -> VARYING.matcher(name).find()
					|| !(CREDENTIAL.matcher(name).find() || HINT.matcher(name).find()));
		if (sent.keySet().stream().noneMatch(CREDENTIAL.asPredicate())) {
			String forwarded = request.getHeader("X-Forwarded-For");
			sent.put("address", (forwarded != null) ? forwarded.split(",", 2)[0] : request.getRemoteAddr());
		}
		return sent;
	}

}
