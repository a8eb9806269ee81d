package org.lockspring.web;

import java.io.IOException;
import java.net.URI;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;

import org.lockspring.CurrentLock;
import org.lockspring.FencingTokenHeader;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.InterceptingClientHttpRequestFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * Adds the header {@link FencingTokenHeader} to the requests for some hosts, for
 * {@code RestClient} and {@code RestTemplate}. It contains the tokens of the locks that
 * the calling thread holds.
 * <p>
 * A request with tokens follows no redirects, because HTTP clients send the headers to
 * the new host too. If the thread has lost one of its locks, the request fails with
 * {@link LockLostException} and is not sent. If the receiver seems to refuse the size of
 * the header, a warning and the status text of the response name the remedy.
 *
 * @since 0.1.0
 */
public final class FencedRequestFactory implements ClientHttpRequestFactory {

	private final ClientHttpRequestFactory others;

	private final Supplier<ClientHttpRequestFactory> fenced;

	private final FencedHosts hosts;

	/**
	 * Create a factory.
	 * @param others creates the requests without tokens
	 * @param fenced supplies the factory of requests with tokens, which must not follow
	 * redirects; called once, when it is needed
	 * @param hosts the hosts that receive tokens, with a port or without
	 */
	public FencedRequestFactory(ClientHttpRequestFactory others, Supplier<? extends ClientHttpRequestFactory> fenced,
			Collection<String> hosts) {
		this.others = others;
		this.fenced = SingletonSupplier.of(fenced::get);
		this.hosts = FencedHosts.of(hosts);
	}

	@Override
	public ClientHttpRequest createRequest(URI uri, HttpMethod method) throws IOException {
		String tokens = this.hosts.contains(uri) ? FencingTokenHeader.of(CurrentLock.leases()) : "";
		return tokens.isEmpty() ? this.others.createRequest(uri, method)
				: new InterceptingClientHttpRequestFactory(this.fenced.get(),
						List.of(new TokenSender(tokens, CurrentLock.leases())))
					.createRequest(uri, method);
	}

	private record TokenSender(String tokens, List<LockLease> leases) implements ClientHttpRequestInterceptor {

		@Override
		public ClientHttpResponse intercept(HttpRequest request, byte[] body, ClientHttpRequestExecution execution)
				throws IOException {
			request.getHeaders().set(FencingTokenHeader.NAME, this.tokens);
			FencedHosts.sending(request.getMethod(), this.leases);
			ClientHttpResponse response = execution.execute(request, body);
			URI location = response.getHeaders().getLocation();
			if (response.getStatusCode().is3xxRedirection() && location != null) {
				response.close();
				throw FencedHosts.redirected(request.getURI(), location);
			}
			return new OversizedHeader(request.getURI(), request.getHeaders(), this.tokens)
				.report(response.getStatusCode(), response.getHeaders())
				.<ClientHttpResponse>map((explanation) -> new ExplainedResponse(response, explanation))
				.orElse(response);
		}

	}

}
