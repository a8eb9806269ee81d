package org.lockspring.internal.submission;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockKeyException;

import org.springframework.http.HttpStatusCode;
import org.springframework.http.codec.multipart.Part;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebSession;

/**
 * A request of WebFlux.
 *
 * @param form its fields, which arrive asynchronously like the principal
 */
record ReactiveSentRequest(ServerWebExchange exchange, String principal, Object form) implements SentRequest {

	@Override
	public String route() {
		return this.exchange.getRequest().getMethod() + " " + this.exchange.getRequest().getPath().value();
	}

	@Override
	public Map<String, String> headers() {
		Map<String, String> headers = new HashMap<>();
		// Spring Framework 7 has changed the signatures of the other accessors
		this.exchange.getRequest()
			.getHeaders()
			.forEach((name, values) -> headers.put(name.toLowerCase(Locale.ROOT), String.join(",", values)));
		return headers;
	}

	@Override
	public Map<String, String> cookies() {
		Map<String, String> cookies = new HashMap<>();
		this.exchange.getRequest()
			.getCookies()
			.toSingleValueMap()
			.forEach((name, cookie) -> cookies.put(name, cookie.getValue()));
		return cookies;
	}

	@Override
	public @Nullable String query() {
		return this.exchange.getRequest().getURI().getRawQuery();
	}

	@Override
	public String address() {
		InetSocketAddress address = this.exchange.getRequest().getRemoteAddress();
		return (address != null) ? address.getHostString() : "";
	}

	@Override
	public Object parameters() {
		return List.of(this.exchange.getRequest().getQueryParams(), this.form);
	}

	@Override
	public boolean readsForm(String contentType) {
		return contentType.startsWith(Submission.FORM);
	}

	@Override
	public boolean isRequest(@Nullable Object argument) {
		return argument instanceof ServerWebExchange || argument instanceof ServerHttpRequest;
	}

	@Override
	public boolean isOfTheServer(@Nullable Object argument) {
		return argument instanceof ServerHttpResponse || argument instanceof WebSession;
	}

	@Override
	public Object comparable(Object value) {
		if (value instanceof Part) {
			throw new LockKeyException("an uploaded part of WebFlux is a stream");
		}
		return value;
	}

	@Override
	public boolean hasErrorStatus() {
		HttpStatusCode status = this.exchange.getResponse().getStatusCode();
		return status != null && status.isError();
	}

}
