package org.lockspring.web.internal.submission;

import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

import org.springframework.util.PatternMatchUtils;

/**
 * The headers, cookies and parameters that are known to differ between two clicks of one
 * user. Everything else that differs makes two requests different. No name that may
 * identify a sender belongs here.
 *
 * @param headers further headers, in which {@code *} stands for any text
 * @param cookies further cookies
 * @param parameters further parameters
 */
public record IgnoredNames(List<String> headers, List<String> cookies, List<String> parameters) {

	private static final String CSRF = "[cx]srf(-?(middleware)?-?token)?";

	private static final String PER_REQUEST = CSRF + "|(request|req|correlation|trace|span)-?id|timestamp|ts"
			+ "|nonce(-?str)?|sign|signature(-?\\d+)?";

	private static final Pattern HEADERS = anyOf(
			// How the request has travelled. Sender reads the address and the host
			"connection|keep-alive|content-(length|md5|digest)|transfer-encoding|accept-encoding|te|expect|upgrade",
			"http2-settings|priority|cache-control|pragma|date|referer|sec-fetch-.*|via|forwarded|host|cookie",
			"x-(forwarded-)?(proto|scheme|port|server)|x-forwarded-for",
			// Clients
			"(.*-)?(" + PER_REQUEST + "|time|captcha(-(token|code|id))?|requestverificationtoken)",
			"x-amz-(date|content-sha256)|amz-sdk-.*|dpop",
			// Tracers
			"(.*-)?(trace|traceparent|tracestate|trace-context)|baggage|b3|x-b3-.*|sw8(-.*)?|x-datadog-.*",
			"newrelic|x-newrelic-transaction|request-context|ot-tracer-.*|x-ot-span-context|x-instana-[tsl]",
			"x-dynatrace|x-dtpc",
			// Proxies
			"x-(request|queue)-start|x-timer|x-varnish|cf-ray|x-amz-cf-id|x-azure-(ref|requestchain)|x-arr-log-id",
			"x-vercel-(id|proxy-signature-ts)|x-client-port",
			"x-envoy-(attempt-count|expected-rq-timeout-ms|decorator-operation|peer-metadata(-id)?)");

	private static final Pattern COOKIES = anyOf("(.*-)?" + CSRF,
			// Analytics
			"-ga(-.*)?|-gid|-gat(-.*)?|-gcl-.*|--utm.|-dd-s|hm-l(p)?vt-.*|-hj.*|-clsk|-uet[sv]id|-pk-(id|ses).*",
			"(mp|ph)-.*-(mixpanel|posthog)",
			// Load balancers
			"awsalb(tg)?(cors)?|--cf(-bm|lb|ruid)|-cfuvid");

	private static final Pattern PARAMETERS = anyOf("-|-t|-?(" + PER_REQUEST + ")");

	/** Return whether a header is ignored. Its name is in lower case. */
	boolean header(String name) {
		return is(HEADERS, name) || isListed(this.headers, name);
	}

	/** Return whether the application has listed a header. */
	boolean listedHeader(String name) {
		return isListed(this.headers, name);
	}

	boolean cookie(String name) {
		return is(COOKIES, name) || isListed(this.cookies, name);
	}

	boolean parameter(String name) {
		return is(PARAMETERS, name) || isListed(this.parameters, name);
	}

	boolean listedParameter(String name) {
		return isListed(this.parameters, name);
	}

	private static boolean is(Pattern known, String name) {
		// No known name is long, and a client chooses the text
		return name.length() <= 100 && known.matcher(name.replace('_', '-')).matches();
	}

	private static boolean isListed(List<String> patterns, String name) {
		return patterns.stream()
			.anyMatch((pattern) -> PatternMatchUtils.simpleMatch(pattern.strip().toLowerCase(Locale.ROOT),
					name.toLowerCase(Locale.ROOT)));
	}

	private static Pattern anyOf(String... patterns) {
		return Pattern.compile(String.join("|", patterns), Pattern.CASE_INSENSITIVE);
	}

}
