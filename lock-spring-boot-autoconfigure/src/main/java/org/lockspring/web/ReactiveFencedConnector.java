package org.lockspring.web;

import java.net.URI;
import java.util.Collection;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

import org.lockspring.FencingTokenHeader;
import org.lockspring.core.ReactiveLockTemplate;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.reactive.ClientHttpConnector;
import org.springframework.http.client.reactive.ClientHttpRequest;
import org.springframework.http.client.reactive.ClientHttpResponse;
import reactor.core.publisher.Mono;

/**
 * Adds the header {@link FencingTokenHeader} to the requests of {@code WebClient} for
 * some hosts, as {@link FencedRequestFactory} does. It contains the tokens of the locks
 * that the chain holds, and of those that the subscribing thread holds.
 *
 * @since 0.1.0
 */
public final class ReactiveFencedConnector implements ClientHttpConnector {

	private final ClientHttpConnector others;

	private final Mono<ClientHttpConnector> fenced;

	private final FencedHosts hosts;

	/**
	 * Create a connector.
	 * @param others sends the requests without tokens
	 * @param fenced supplies the connector for requests with tokens, which must not
	 * follow redirects; called once, when it is needed
	 * @param hosts the hosts that receive tokens, with a port or without
	 */
	public ReactiveFencedConnector(ClientHttpConnector others, Supplier<? extends ClientHttpConnector> fenced,
			Collection<String> hosts) {
		this.others = others;
		// Keeps no failure, and concurrent first requests wait without their threads
		this.fenced = Mono.<ClientHttpConnector>fromSupplier(fenced).cacheInvalidateIf((connector) -> false);
		this.hosts = FencedHosts.of(hosts);
	}

	@Override
	public Mono<ClientHttpResponse> connect(HttpMethod method, URI uri,
			Function<? super ClientHttpRequest, Mono<Void>> requestCallback) {
		if (!this.hosts.contains(uri)) {
			return this.others.connect(method, uri, requestCallback);
		}
		return ReactiveLockTemplate.currentLeases().flatMap((leases) -> {
			String tokens = FencingTokenHeader.of(leases);
			if (tokens.isEmpty()) {
				return this.others.connect(method, uri, requestCallback);
			}
			AtomicReference<HttpHeaders> sent = new AtomicReference<>(HttpHeaders.EMPTY);
			return this.fenced.flatMap((connector) -> connector.connect(method, uri, (request) -> {
				request.getHeaders().set(FencingTokenHeader.NAME, tokens);
				FencedHosts.sending(method, leases);
				sent.set(request.getHeaders());
				return requestCallback.apply(request);
			}))
				.doOnNext((response) -> new OversizedHeader(uri, Objects.requireNonNull(sent.get()), tokens)
					.report(response.getStatusCode(), response.getHeaders()))
				.flatMap((response) -> refuseRedirect(uri, response));
		});
	}

	private static Mono<ClientHttpResponse> refuseRedirect(URI uri, ClientHttpResponse response) {
		URI location = response.getHeaders().getLocation();
		if (!response.getStatusCode().is3xxRedirection() || location == null) {
			return Mono.just(response);
		}
		return response.getBody()
			.doOnNext(DataBufferUtils::release)
			.then(Mono.error(() -> FencedHosts.redirected(uri, location)));
	}

}
