package org.lockspring.web;

import java.io.IOException;
import java.io.InputStream;

import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.client.ClientHttpResponse;

/**
 * A response with an explanation in its status text, which the blocking clients copy into
 * the messages of their exceptions.
 */
record ExplainedResponse(ClientHttpResponse response, String explanation) implements ClientHttpResponse {

	@Override
	public String getStatusText() throws IOException {
		return "%s (%s)".formatted(this.response.getStatusText(), this.explanation).strip();
	}

	@Override
	public HttpStatusCode getStatusCode() throws IOException {
		return this.response.getStatusCode();
	}

	@Override
	public HttpHeaders getHeaders() {
		return this.response.getHeaders();
	}

	@Override
	public InputStream getBody() throws IOException {
		return this.response.getBody();
	}

	@Override
	public void close() {
		this.response.close();
	}

}
