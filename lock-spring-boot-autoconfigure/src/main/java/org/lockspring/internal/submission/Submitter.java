package org.lockspring.internal.submission;

import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;

import org.springframework.util.StringUtils;

/**
 * The sender of a request. Many applications authenticate without a principal, by a
 * header or a cookie of their own. In doubt, two senders are different: a duplicate then
 * runs as it would without a lock, and nobody's request is rejected as another's.
 *
 * @param known the values whose names are known to identify a sender
 * @param unknown if there is no credential among those, the values that may be one
 */
record Submitter(Map<String, String> known, Map<String, String> unknown) {

	/** Two users can have the same name in different tenants, or on different sites. */
	private static final Predicate<String> TENANT = finds("tenant|^origin$|^x-forwarded-host$");

	private static final Predicate<String> CREDENTIAL = finds("token|auth|sess");

	/** These narrow a sender down, but many may share them. */
	private static final Predicate<String> HINT = finds("user|key");

	/** Clients, tracers and proxies change these between two clicks. */
	private static final Predicate<String> VARYING = finds("[cx]srf|captcha|nonce|time|sign|trace|span|baggage|b3"
			+ "|request-|requestid|correlation|^(x-)?(amzn?|cf|envoy|datadog|azure|arr|vercel|varnish)\\b|^sw8|^newrelic"
			+ "|^cookie (_(ga|gid|gat|dd|_cf|_utm)|awsalb|hm_)");

	/** The headers of HTTP itself. */
	private static final Predicate<String> STANDARD = finds("^(accept|content|sec|if|x-forwarded)\\b|^(cache-control"
			+ "|connection|cookie|date|expect|forwarded|host|http2-settings|pragma|priority|referer|te"
			+ "|transfer-encoding|upgrade|via|x-real-ip)$");

	static Submitter of(SentRequest request) {
		Map<String, String> sent = new TreeMap<>(request.headers());
		String address = sent.getOrDefault("x-forwarded-for", request.address()).split(",", 2)[0];
		request.cookies().forEach((name, value) -> sent.put("cookie " + name.toLowerCase(Locale.ROOT), value));
		for (String parameter : Objects.requireNonNullElse(request.query(), "").split("&", -1)) {
			String name = "parameter " + parameter.split("=", 2)[0].toLowerCase(Locale.ROOT);
			if (TENANT.or(CREDENTIAL).test(name)) {
				sent.put(name, parameter);
			}
		}
		sent.keySet().removeIf(VARYING.and(TENANT.negate()));
		String principal = request.principal();
		if (StringUtils.hasText(principal)) {
			Map<String, String> known = select(sent, TENANT);
			known.put("principal", principal);
			return new Submitter(known, Map.of());
		}
		Map<String, String> known = select(sent, TENANT.or(CREDENTIAL).or(HINT));
		if (known.keySet().stream().anyMatch(CREDENTIAL)) {
			return new Submitter(known, Map.of());
		}
		known.put("address", address);
		return new Submitter(known, select(sent, STANDARD.or(known::containsKey).negate()));
	}

	private static Map<String, String> select(Map<String, String> sent, Predicate<String> names) {
		Map<String, String> selected = new TreeMap<>(sent);
		selected.keySet().removeIf(names.negate());
		return selected;
	}

	private static Predicate<String> finds(String pattern) {
		return Pattern.compile(pattern).asPredicate();
	}

}
