package org.lockspring.web;

import java.net.URI;
import java.util.Optional;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.FencingTokenHeader;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;

/**
 * Explains why a server has refused a request with many fencing tokens. The sender cannot
 * know the receiver's limit, so it sends every request, and does not change the outcome.
 *
 * @param request the headers of the request
 * @param tokens the value of the header with the tokens
 */
record OversizedHeader(URI uri, HttpHeaders request, String tokens) {

	private static final Log logger = LogFactory.getLog(OversizedHeader.class);

	private static final int KB = 1024;

	/** The default of Tomcat, Jetty, Reactor Netty and nginx. */
	private static final int USUAL_LIMIT = 8 * KB;

	/** An allowance for the headers that the HTTP client and proxies add. */
	private static final int UNKNOWN_HEADERS = KB / 2;

	/**
	 * Log a warning if the size is the likely reason for a response.
	 * @return the cause and the remedy; empty if the response has another reason
	 */
	Optional<String> report(HttpStatusCode status, HttpHeaders response) {
		boolean refused = status.isSameCodeAs(HttpStatus.REQUEST_HEADER_FIELDS_TOO_LARGE)
				|| (status.isSameCodeAs(HttpStatus.BAD_REQUEST) && isLarge() && !isFromApplication(response));
		return refused ? Optional.of(warn("status " + status.value())) : Optional.empty();
	}

	private boolean isLarge() {
		return size() + UNKNOWN_HEADERS > USUAL_LIMIT;
	}

	private int size() {
		int size = this.uri.toString().length();
		for (var header : this.request.headerSet()) {
			for (String value : header.getValue()) {
				size += header.getKey().length() + String.valueOf(value).length() + ": \r\n".length();
			}
		}
		return size;
	}

	/** Servers refuse a header with a page of their own, or without a body. */
	private static boolean isFromApplication(HttpHeaders response) {
		String type = response.getFirst(HttpHeaders.CONTENT_TYPE);
		return type != null && !type.startsWith(MediaType.TEXT_HTML_VALUE);
	}

	private String warn(String outcome) {
		// At least twice the size, because the number of locks varies
		int limit = Integer.highestOneBit(Math.max(size() / KB, 4)) * 4;
		String explanation = ("The request headers are probably too large for the receiver: %s has %d bytes for %d "
				+ "locks, and servers accept 8KB in total by default. Hold fewer CORRECTNESS locks during the request, or "
				+ "raise the limit of the receiver and its proxies. In Spring Boot, set "
				+ "server.max-http-request-header-size=%dKB")
			.formatted(FencingTokenHeader.NAME, this.tokens.length(), FencingTokenHeader.parse(this.tokens).size(),
					limit);
		logger.warn("The request to %s has failed with %s. %s".formatted(FencedHosts.withoutQuery(this.uri), outcome,
				explanation));
		return explanation;
	}

}
