package org.lockspring.web;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

import org.lockspring.web.SubmissionServers.Click;

/** Generates pairs of requests that are equal, or differ in their sender or content. */
final class SubmissionPairs {

	/** How an application may tell its users apart. */
	private static final List<BiConsumer<Click, String>> LOGINS = Stream.concat(
			Stream
				.of("Login", "Authorization", "X-Token", "satoken", "X-Member-Id", "X-User-Id", "X-Auth-Request-User",
						"X-Forwarded-User", "X-Amzn-Oidc-Identity", "Cf-Access-Authenticated-User-Email", "X-Designer",
						"X-Realtime-Client", "X-Envoy-External-Address", "X-Requester-Id", "X-Tenant", "X-Api-Key",
						"X-Real-IP", "X-Forwarded-For", "X-Forwarded-Host", "Origin", "User-Agent")
				.map((name) -> (BiConsumer<Click, String>) (click, user) -> click.header(name,
						name.equals("Origin") ? "https://" + user : user)),
			Stream.<BiConsumer<Click, String>>of((click, user) -> click.header("Cookie", "JSESSIONID=" + user),
					(click, user) -> click.header("Cookie", "member=" + user),
					(click, user) -> click.header("Cookie", "profile={\"name\": \"" + user + "\"}"),
					(click, user) -> click.header("Forwarded", "host=" + user + ".example"),
					(click, user) -> click.query("access_token=" + user), (click, user) -> click.query("u=" + user)))
		.toList();

	/** What a gateway adds for all of its users. */
	private static final List<Consumer<Click>> GATEWAYS = List.of((click) -> click.header("Accept-Language", "de"),
			(click) -> click.header("X-Gateway-Token", "shared"), (click) -> click.header("Login", "service"),
			(click) -> click.header("Authorization", "Basic c2hhcmVk"),
			(click) -> click.header("Cookie", "SESSION=kiosk"));

	/** What clients, tracers and proxies change with each click. */
	private static final List<String> NOISE = List.of("traceparent", "tracestate", "sentry-trace", "baggage", "b3",
			"X-B3-TraceId", "uber-trace-id", "X-Cloud-Trace-Context", "sw8", "x-datadog-parent-id", "X-Request-Id",
			"requestId", "X-Correlation-ID", "X-Amzn-Trace-Id", "X-Amz-Cf-Id", "CF-Ray", "X-Azure-Ref", "X-Varnish",
			"X-Request-Start", "x-envoy-attempt-count", "X-Forwarded-Server", "Via", "X-Timestamp", "X-Nonce", "sign",
			"X-Ca-Signature", "DPoP", "X-XSRF-TOKEN", "Referer");

	private final Random random;

	private final List<Handler> handlers;

	SubmissionPairs(long seed, List<Handler> handlers) {
		this.random = new Random(seed);
		this.handlers = handlers;
	}

	Pair next() {
		Handler handler = pick(this.handlers);
		BiConsumer<Click, String> login = pick(LOGINS);
		Consumer<Click> gateway = pick(GATEWAYS);
		boolean chunked = this.random.nextInt(4) == 0;
		List<String> noise = Stream.generate(() -> pick(NOISE)).limit(this.random.nextInt(5)).toList();
		boolean analytics = this.random.nextBoolean();
		boolean signed = handler.signed() && this.random.nextBoolean();
		String padding = "x".repeat(handler.large() ? pick(List.of(0, 0, 0, 9_000, 100_000)) : 0);
		Difference difference = pick(List.of(Difference.values()));
		List<Click> clicks = new ArrayList<>();
		for (boolean second : List.of(false, true)) {
			Click click = handler.request().apply(padding + ((second && difference == Difference.CONTENT) ? "b" : "a"));
			click.chunked = chunked && !click.body.isEmpty();
			gateway.accept(click);
			login.accept(click, (second && difference == Difference.SENDER) ? "bob" : "ann");
			noise.forEach((name) -> click.header(name, unique()));
			if (analytics) {
				click.header("Cookie", "_ga_1=" + unique() + "; AWSALB=" + unique());
			}
			if (signed) {
				click.query("nonce=" + unique()).query("sign=" + unique());
			}
			clicks.add(click);
		}
		return new Pair(clicks.get(0), clicks.get(1), difference);
	}

	private String unique() {
		return Long.toHexString(this.random.nextLong());
	}

	private <T> T pick(List<T> choices) {
		return choices.get(this.random.nextInt(choices.size()));
	}

	enum Difference {

		NONE, SENDER, CONTENT

	}

	record Pair(Click first, Click second, Difference difference) {
	}

	/**
	 * A handler, which responds with the content that it has received.
	 *
	 * @param request builds a request with a content
	 * @param large whether the content is in the body
	 * @param signed whether it asks for its parameters by name, so that others can vary
	 */
	record Handler(Function<String, Click> request, boolean large, boolean signed) {

		static Handler json(String path, boolean signed) {
			return new Handler((content) -> new Click(path).json("{\"text\": \"" + content + "\"}"), true, signed);
		}

		static Handler form(String path, boolean signed) {
			return new Handler((content) -> new Click(path).body(DuplicatesContract.FORM, "x=%C3%A4+1&text=" + content),
					true, signed);
		}

		static Handler upload(String path, boolean signed) {
			return new Handler((content) -> {
				UUID boundary = UUID.randomUUID();
				return new Click(path).body("multipart/form-data; boundary=" + boundary,
						String.join("\r\n", "--" + boundary,
								"Content-Disposition: form-data; name=\"file\"; filename=\"a.txt\"", "", content,
								"--" + boundary + "--", ""));
			}, true, signed);
		}

		static Handler small(Function<String, Click> request, boolean signed) {
			return new Handler(request, false, signed);
		}

	}

}
