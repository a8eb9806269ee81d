package org.lockspring.internal.submission;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

import org.springframework.util.StringUtils;

/**
 * The digest in the key of a submission in storage format 4. Instances of that format
 * compute the same, so nothing here may change. Different senders can share it: the
 * {@link Identity#label() label} tells them apart.
 *
 * @param digest the digest
 * @param sender the values in it that describe the sender, by their names
 */
record FourthFormatKey(String digest, Map<String, String> sender) {

	private static final Predicate<String> TENANT = finds("tenant|^origin$|^x-forwarded-host$");

	private static final Predicate<String> CREDENTIAL = finds("token|auth|sess");

	private static final Predicate<String> HINT = finds("user|key");

	private static final Predicate<String> VARYING = finds("[cx]srf|captcha|nonce|time|sign|trace|span|baggage|b3"
			+ "|request-|requestid|correlation|^(x-)?(amzn?|cf|envoy|datadog|azure|arr|vercel|varnish)\\b|^sw8|^newrelic"
			+ "|^cookie (_(ga|gid|gat|dd|_cf|_utm)|awsalb|hm_)");

	private static final Predicate<String> STANDARD = finds("^(accept|content|sec|if|x-forwarded)\\b|^(cache-control"
			+ "|connection|cookie|date|expect|forwarded|host|http2-settings|pragma|priority|referer|te"
			+ "|transfer-encoding|upgrade|via|x-real-ip)$");

	/**
	 * Return the key.
	 * @param user {@code null} to find the user in the request
	 * @param content the texts of the key, or the digests of the arguments
	 */
	static FourthFormatKey of(SentRequest request, @Nullable List<String> user, Object content) {
		if (user != null) {
			return new FourthFormatKey(digest(request, user, content), Map.of());
		}
		Map<String, String> sent = new TreeMap<>(request.firstHeaders());
		request.cookies().forEach((name, value) -> sent.put("cookie " + name.toLowerCase(Locale.ROOT), value));
		for (String parameter : Objects.requireNonNullElse(request.query(), "").split("&", -1)) {
			String name = "parameter " + parameter.split("=", 2)[0].toLowerCase(Locale.ROOT);
			if (counts(name)) {
				sent.put(name, parameter);
			}
		}
		sent.keySet().removeIf(VARYING.and(TENANT.negate()));
		String principal = request.principal();
		Map<String, String> known = select(sent,
				StringUtils.hasText(principal) ? TENANT : TENANT.or(CREDENTIAL).or(HINT));
		Map<String, String> unknown = Map.of();
		if (StringUtils.hasText(principal)) {
			known.put("principal", principal);
		}
		else if (known.keySet().stream().noneMatch(CREDENTIAL)) {
			known.put("address", address(request));
			unknown = select(sent, STANDARD.or(known::containsKey).negate());
		}
		Map<String, String> sender = new TreeMap<>(known);
		sender.putAll(unknown);
		return new FourthFormatKey(ValueDigest.ofAll(digest(request, known, content), unknown), sender);
	}

	/**
	 * Return whether this key leaves out no header or parameter that may name another
	 * user. The address, cookies and a principal's credential come with any request.
	 * @param unknown the {@linkplain Sender#unknown() values of unknown meaning}
	 */
	boolean covers(Map<String, String> unknown, SentRequest request) {
		return unknown.entrySet().stream().allMatch((value) -> {
			String name = value.getKey();
			// Proxies repeat the principal and the address in headers of their own
			return name.equals(Sender.ADDRESS) || Sender.isCookie(name) || name.equals("header authorization")
					|| this.sender.containsKey(StringUtils.delete(name, "header ").toLowerCase(Locale.ROOT))
					|| value.getValue().equals(request.principal()) || value.getValue().equals(address(request));
		});
	}

	private static String address(SentRequest request) {
		return request.firstHeaders().getOrDefault("x-forwarded-for", request.address()).split(",", 2)[0];
	}

	/** Return whether a parameter of the query is a part of the sender. */
	static boolean counts(String parameter) {
		return TENANT.or(CREDENTIAL).test(parameter.toLowerCase(Locale.ROOT));
	}

	private static String digest(SentRequest request, Object sender, Object content) {
		return new ValueDigest(request::comparable, ValueDigest.LARGE)
			.of(Arrays.asList(sender, request.route(), content));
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
